#include "broker/connections/request_queue.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {

void RequestQueue::wait(env::Task task) {
  waiting_.push_back(std::move(task));
  arm();
}

void RequestQueue::enter(env::Task task) {
  auto timed = [this, task = std::move(task)]() mutable {
    const std::int64_t since_us = clock_.monotonic_us();
    task();
    worked(clock_.monotonic_us() - since_us);
  };
  if (!is_free()) return wait(std::move(timed));
  timed();
}

void RequestQueue::worked(std::int64_t us) {
  worked_us_ += us;
  if (worked_us_ < kTurnUs) return;
  // The time of a request also has any pause of the whole process in it.
  constexpr std::int64_t kLongestRestUs = 500'000;
  rest_until_us_ =
      clock_.monotonic_us() + std::min(kRestPerWork * std::exchange(worked_us_, 0), kLongestRestUs);
}

void RequestQueue::arm() {
  if (std::exchange(armed_, true)) return;
  const std::int64_t rest_us = rest_until_us_ - clock_.monotonic_us();
  deadlines_.after(has_room_() ? std::max<std::int64_t>(rest_us, 0) : std::max(rest_us, kRetryUs), [this] {
    armed_ = false;
    run();
  });
}

void RequestQueue::run() {
  while (!waiting_.empty() && may_work()) {
    auto task = std::move(waiting_.front());
    waiting_.pop_front();
    task();
  }
  if (!waiting_.empty()) arm();
}

}  // namespace kontiki::broker
