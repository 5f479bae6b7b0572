// The options of a TCP socket that is connected. All are best effort.
#pragma once

namespace kontiki::posix {

void set_stream_options(int socket);
// Closing the socket then sends a reset, and drops what the kernel still holds.
void reset_at_close(int socket);

}  // namespace kontiki::posix
