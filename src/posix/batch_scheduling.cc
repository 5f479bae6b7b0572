#include "posix/batch_scheduling.h"

#include "posix/call_filter.h"

#include <charconv>
#include <filesystem>
#include <sched.h>
#include <string>
#include <system_error>
#include <utility>

namespace kontiki::posix {
namespace {

// A thread may have ended meanwhile, and a sandbox may refuse the call. The broker is only slower then.
void change_policies(int from, int to) {
  std::error_code error;
  for (std::filesystem::directory_iterator task("/proc/self/task", error), end; !error && task != end;
       task.increment(error)) {
    const std::string name = task->path().filename().string();
    pid_t thread = 0;
    std::from_chars(name.data(), std::to_address(name.end()), thread);
    const sched_param none{};
    if (::sched_getscheduler(thread) == from) ::sched_setscheduler(thread, to, &none);
  }
}

}  // namespace

BatchScheduling::BatchScheduling()
    : is_allowed_(survives(OptionalCall::kSetScheduler) && ::sched_getscheduler(0) == SCHED_OTHER) {}

void BatchScheduling::look(std::uint64_t receives) {
  if (!is_allowed_) return;
  if (receives - std::exchange(receives_, receives) >= kManyReceives) {
    if (std::exchange(looks_left_, kCalmLooks) == 0) change_policies(SCHED_OTHER, SCHED_BATCH);
  } else if (looks_left_ > 0 && --looks_left_ == 0) {
    change_policies(SCHED_BATCH, SCHED_OTHER);
  }
}

}  // namespace kontiki::posix
