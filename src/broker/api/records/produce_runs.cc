#include "broker/api/records/produce_runs.h"

#include <algorithm>

namespace kontiki::broker {

// The deadline of all runs from `first_id` to `last_id`.
struct ProduceRuns::Shared {
  Shared(Deadlines& of, std::uint64_t id, std::int64_t from, std::int64_t until)
      : deadlines(of), first_id(id), last_id(id), from_us(from), until_us(until) {}
  ~Shared() { deadlines.cancel(timer); }
  Shared(const Shared&) = delete;
  Shared& operator=(const Shared&) = delete;

  Deadlines& deadlines;
  Deadlines::Id timer = Deadlines::Id::kNone;
  std::uint64_t first_id;
  std::uint64_t last_id;
  // Each of them is due in this time.
  std::int64_t from_us;
  std::int64_t until_us;
};

std::shared_ptr<void> ProduceRuns::end_after(std::uint64_t id, std::int64_t now_us, std::int64_t timeout_us) {
  const std::int64_t due_us = now_us + timeout_us;
  auto shared = newest_.lock();
  if (shared != nullptr && due_us >= shared->from_us && due_us <= shared->until_us) {
    shared->last_id = id;
    return shared;
  }
  const std::int64_t late_us = std::min(timeout_us / 100, kLateUsMax);
  shared = std::make_shared<Shared>(deadlines_, id, due_us, due_us + late_us);
  shared->timer = deadlines_.after(timeout_us + late_us, [this, due = shared.get()] {
    // The end of the last run destroys `due`.
    for (std::uint64_t next = due->first_id, last = due->last_id; next <= last; ++next) end(next);
  });
  newest_ = shared;
  return shared;
}

}  // namespace kontiki::broker
