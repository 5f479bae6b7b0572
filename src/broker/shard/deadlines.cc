#include "broker/shard/deadlines.h"

#include <utility>

namespace kontiki::broker {

Deadlines::Id Deadlines::after(std::int64_t delay_us, env::Task task) {
  const Id id{clock_.monotonic_us() + (delay_us > 0 ? delay_us : 0), next_++};
  tasks_.emplace_hint(tasks_.end(), id, std::move(task));
  arm();
  return id;
}

void Deadlines::cancel(Id id) {
  tasks_.erase(id);
  // The timer stays: finding nothing due costs less than arming anew for every request.
}

void Deadlines::clear() {
  tasks_.clear();
}

void Deadlines::arm() {
  if (tasks_.empty()) return;
  const std::int64_t at = tasks_.begin()->first.at_us;
  if (timer_ != env::TimerId::kNone) {
    if (timer_at_us_ <= at) return;
    executor_.cancel(timer_);
  }
  timer_at_us_ = at;
  const std::int64_t delay = at - clock_.monotonic_us();
  timer_ = executor_.schedule(delay > 0 ? delay : 0, [this] {
    timer_ = env::TimerId::kNone;
    run_due();
  });
}

void Deadlines::run_due() {
  const std::int64_t now = clock_.monotonic_us();
  // A task may add or cancel others, so each is taken from the table before it runs.
  while (!tasks_.empty() && tasks_.begin()->first.at_us <= now) {
    auto due = tasks_.extract(tasks_.begin());
    due.mapped()();
  }
  arm();
}

}  // namespace kontiki::broker
