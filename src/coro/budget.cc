#include "coro/budget.h"

#include <algorithm>

namespace kontiki::coro {
namespace {

constexpr std::size_t kSmallHoldsPerBudget = 64;
constexpr std::size_t kReservesPerBudget = 8;

}  // namespace

void Budget::Hold::resize(std::size_t bytes) {
  budget_.held_bytes_ = budget_.held_bytes_ - bytes_ + bytes;
  if (budget_.shared_ != nullptr && bytes != bytes_) *budget_.shared_ += bytes - bytes_;
  if (std::exchange(bytes_, bytes) <= bytes) return;
  if (!budget_.is_overdrawn() || (budget_.overdrawer_ == this && bytes == 0)) budget_.overdrawer_ = nullptr;
  budget_.freed_.notify();
}

bool Budget::Hold::may_grow_to(std::size_t bytes) const {
  const std::size_t all = budget_.bytes_max_;
  const std::size_t others = budget_.held_bytes() - bytes_;
  const std::size_t reserve = all / kReservesPerBudget;
  if (bytes <= all / kSmallHoldsPerBudget) return others + bytes <= all + reserve;
  if (bytes_ > 0) return others + bytes <= all;
  const bool is_first = budget_.line_.empty() || budget_.line_.front() == this;
  return is_first && (others + bytes <= all || others <= reserve);
}

Task<> Budget::Hold::grow_to(std::size_t bytes) {
  struct Place {
    Budget& budget;
    std::list<const Hold*>::iterator at;
    ~Place() {
      if (at == budget.line_.end()) return;
      budget.line_.erase(at);
      budget.freed_.notify();
    }
  };
  if (bytes <= bytes_) co_return;
  const std::int64_t deadline_us = budget_.loop_.now_us() + 10 * kSecondUs;
  Place place{budget_, budget_.line_.end()};
  while (!may_grow_to(bytes)) {
    const bool is_overdraft_free = budget_.overdrawer_ == nullptr || budget_.overdrawer_ == this;
    if (bytes_ > 0 && bytes <= budget_.bytes_max_ && is_overdraft_free) {
      budget_.overdrawer_ = this;
      break;
    }
    if (bytes_ == 0 && bytes > budget_.bytes_max_ / kSmallHoldsPerBudget && place.at == budget_.line_.end())
      place.at = budget_.line_.insert(place.at, this);
    co_await budget_.wait_for_room(deadline_us);
  }
  resize(bytes);
}

Task<> Budget::wait_while_overdrawn(std::int64_t patience_us) {
  const std::int64_t deadline_us = loop_.now_us() + patience_us;
  while (is_overdrawn()) co_await wait_for_room(deadline_us);
}

Task<> Budget::wait_for_room(std::int64_t deadline_us) {
  // Another thread frees its bytes without a signal.
  const std::int64_t until_us =
      shared_ == nullptr ? deadline_us : std::min(deadline_us, loop_.now_us() + 20 * kMillisecondUs);
  const bool is_woken = co_await freed_.wait_until(until_us);
  if (!is_woken && until_us == deadline_us)
    co_await refuse(Code::kUnavailable,
                    "Other HTTP requests use all the memory that they may have. Try again.");
}

}  // namespace kontiki::coro
