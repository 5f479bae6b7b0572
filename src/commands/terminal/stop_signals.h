// Counts SIGINT and SIGTERM, for a command that stops in several steps. For the whole process.
#pragma once

namespace kontiki::commands {

// The first `count` signals only interrupt blocking calls. A repeat of the last one ends the process.
void catch_stop_signals(int count);
int stop_signals();  // so far
// Ends the process as if the last signal had not been caught. It returns in process 1 of a container.
void end_by_stop_signal();

}  // namespace kontiki::commands
