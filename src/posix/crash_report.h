// The last line of a process that a signal ends: the signal, the version and a backtrace, on standard error. The process
// then dies of the same signal, so exit codes and core dumps stay as they are. A build with a sanitizer keeps the
// sanitizer's report instead.
#pragma once

#include <csignal>
#include <cstddef>
#include <memory>
#include <string_view>

namespace kontiki::posix {

// Once, before other threads start. A signal that the parent process has set to be ignored stays so.
void report_crashes(std::string_view version);

// Lets the signals of a faulty instruction through a thread's mask. A blocked one ends the process without a handler.
void unblock_faults(sigset_t& mask);

// Room for the report of a thread whose own stack has overflowed. It lives in the outermost function of its thread.
class CrashStack {
 public:
  CrashStack();
  CrashStack(const CrashStack&) = delete;
  CrashStack& operator=(const CrashStack&) = delete;
  ~CrashStack();

 private:
  std::unique_ptr<std::byte[]>
      room_;  // null: the thread has such a stack already, or crashes are not reported
};

}  // namespace kontiki::posix
