#include "posix/call_filter.h"

#include "posix/descriptor.h"

#include <csignal>
#include <fstream>
#include <optional>
#include <set>
#include <string>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {
namespace {

constexpr std::pair<OptionalCall, long> kOptionalCalls[] = {
    {OptionalCall::kSetScheduler, SYS_sched_setscheduler},
    {OptionalCall::kSetAttributes, SYS_sched_setattr},
    {OptionalCall::kCachestat, kCachestatCall},
    {OptionalCall::kIoUring, SYS_io_uring_setup},
    {OptionalCall::kIoUring, SYS_io_uring_enter},
    {OptionalCall::kNativeAio, SYS_io_setup},
    {OptionalCall::kNativeAio, SYS_io_submit},
    {OptionalCall::kNativeAio, SYS_io_getevents}};

// Written before other threads start. None: nothing was tried.
std::optional<std::set<OptionalCall>> g_deadly_calls;

bool has_no_seccomp_filter() {
  std::ifstream status("/proc/thread-self/status");
  for (std::string line; std::getline(status, line);)
    if (line.starts_with("Seccomp:")) return line.ends_with('0');
  return false;
}

// The kernel refuses these arguments for each of the calls.
bool child_survives(long call) {
  const pid_t child = ::fork();
  if (child == 0) {
    ::prctl(PR_SET_DUMPABLE, 0L);
    std::signal(SIGSYS, SIG_DFL);
    ::syscall(call, -1L, 0L, 0L, 0L, 0L, 0L);
    ::_exit(0);
  }
  int status = 0;
  return child > 0 && retried([&] { return ::waitpid(child, &status, 0); }) == child && WIFEXITED(status);
}

}  // namespace

void try_optional_calls() {
  if (has_no_seccomp_filter()) return;
  std::set<OptionalCall> deadly;
  for (const auto& [call, number] : kOptionalCalls)
    if (!deadly.contains(call) && !child_survives(number)) deadly.insert(call);
  g_deadly_calls = std::move(deadly);
}

bool survives(OptionalCall call) {
  if (g_deadly_calls) return !g_deadly_calls->contains(call);
  return call != OptionalCall::kIoUring || has_no_seccomp_filter();
}

}  // namespace kontiki::posix
