#include "gateway/tasks/budget.h"

namespace kontiki::gateway {

void Budget::Hold::resize(std::size_t bytes) {
  budget_.held_bytes_ = budget_.held_bytes_ - bytes_ + bytes;
  if (std::exchange(bytes_, bytes) > bytes) budget_.freed_.notify();
}

Task<> Budget::Hold::grow_to(std::size_t bytes) {
  if (bytes <= bytes_) co_return;
  const std::int64_t deadline_us = budget_.loop_.now_us() + 10 * kSecondUs;
  while (budget_.held_bytes_ - bytes_ + bytes > budget_.bytes_max_)
    co_await budget_.wait_for_room(deadline_us);
  resize(bytes);
}

Task<> Budget::wait_while_overdrawn(std::int64_t patience_us) {
  const std::int64_t deadline_us = loop_.now_us() + patience_us;
  while (held_bytes_ > bytes_max_) co_await wait_for_room(deadline_us);
}

Task<> Budget::wait_for_room(std::int64_t deadline_us) {
  const bool is_in_time = co_await freed_.wait_until(deadline_us);
  if (!is_in_time)
    co_await refuse(Code::kUnavailable,
                    "Other HTTP requests use all the memory that they may have. Try again.");
}

}  // namespace kontiki::gateway
