// The least that a cluster of three does for batches that it keeps. Each broker leads four of the twelve partitions,
// and appends all twelve to one growing file, past the page cache. A flush takes all bytes that came during the one
// before. A request is answered when two brokers have flushed it. There is no format and no checksum, and followers
// acknowledge through memory.
#pragma once

#include <cstdint>
#include <string>

namespace kontiki::bench {

// Serves `port` of 127.0.0.1 to 127.0.0.3 until the process is killed. The files grow until then.
[[noreturn]] void serve_bare_appends(const std::string& folder, std::uint16_t port);

}  // namespace kontiki::bench
