#include "share/acquisition.h"

#include "share/acknowledgement.h"

#include <algorithm>
#include <limits>
#include <utility>

namespace kontiki::share {
namespace {

// Expired records may make so many ranges beyond the group's room: otherwise they could keep a full group full.
constexpr std::int64_t kExpiredRangesMax = 2048;

std::int64_t allowance(const Window& window, const std::string& member, const Settings& settings,
                       std::int64_t records_max) {
  const Window::Held* held = window.held_by(member);
  const std::int64_t locks_left = settings.partition_max_record_locks - (held == nullptr ? 0 : held->records);
  return std::min(records_max, locks_left);
}

}  // namespace

Acquisition::Acquisition(const Groups& groups, const std::string& group, Lock lock, const Settings& settings,
                         std::int64_t records_max, Offset log_start)
    : window_(*groups.find(group)),
      settings_(settings),
      records_max_(records_max),
      from_(std::max(window_.start(), log_start)),
      left_(allowance(window_, lock.member, settings, records_max)),
      room_(groups.room_of(group)) {
  change_.group = group;
  change_.lock = std::move(lock);
  if (window_.start() < log_start)
    change_.parts.push_back({.first = window_.start(), .last = log_start - 1, .state = State::kFinished});
}

std::optional<Offset> Acquisition::next(Offset end) const {
  if (left_ <= 0) return std::nullopt;
  const auto range = window_.next_available(from_);
  const bool is_new = range == window_.ranges().end();
  const Offset offset = std::max(is_new ? window_.end() : range->first, from_);
  if (offset >= end) return std::nullopt;
  if (is_new && room_ <= 0) {
    out_of_room_ = true;
    return std::nullopt;
  }
  return offset;
}

bool Acquisition::take(Offset last) {
  bool has_taken = false;
  while (const auto at = next(last + 1))
    has_taken |= *at >= window_.end() ? take_new(*at, last) : take_again(*at, last);
  from_ = std::max(from_, last + 1);
  return has_taken;
}

bool Acquisition::take_new(Offset first, Offset last) {
  acquire(first, std::min(last - first + 1, left_), 1);
  --room_;
  return true;
}

bool Acquisition::take_again(Offset first, Offset last) {
  const auto& [start, range] = *window_.find(first);
  const std::int64_t here = std::min(range.last, last) - first + 1;
  std::int64_t count = std::min(here, left_);
  const std::int64_t often = std::max<std::int64_t>(2, (settings_.delivery_count_limit + 1) / 2);
  const bool is_suspect = range.deliveries >= often;
  if (is_suspect) {
    const bool is_last_delivery =
        settings_.delivery_count_limit > 2 && range.deliveries + 1 >= settings_.delivery_count_limit;
    const std::int64_t halvings = std::min<std::int64_t>(range.deliveries - often + 1, 62);
    const std::int64_t size = std::min(range.last - start + 1, records_max_);
    count = is_last_delivery ? 1 : std::min(count, std::max<std::int64_t>(size >> halvings, 1));
  }
  const bool is_whole = first == start && first + count == range.last + 1;
  const bool has_room = is_whole || room_ > 0;
  if (!has_room) out_of_room_ = true;
  if (!has_room || (is_suspect && !acquired_.empty())) {
    from_ = range.last + 1;  // another time
    return false;
  }
  acquire(first, count,
          static_cast<std::int16_t>(
              std::min<int>(range.deliveries + 1, std::numeric_limits<std::int16_t>::max())));
  if (!is_whole) room_ -= 2;
  if (is_suspect) left_ = 0;
  return true;
}

void Acquisition::acquire(Offset first, std::int64_t count, std::int16_t deliveries) {
  const Part part{
      .first = first, .last = first + count - 1, .state = State::kAcquired, .deliveries = deliveries};
  append(change_.parts, part);
  append(acquired_, part);
  from_ = part.last + 1;
  left_ -= count;
}

void Acquisition::pass(Offset last) {
  while (const auto at = next(last + 1)) {
    const auto range = window_.find(*at);
    const Offset to = range == window_.ranges().end() ? last : std::min(range->second.last, last);
    append(change_.parts, {.first = *at, .last = to, .state = State::kFinished});
    from_ = to + 1;
  }
  from_ = std::max(from_, last + 1);
}

bool Acquisition::discard(Offset offset) {
  const bool is_available = next(offset + 1) == offset;
  from_ = std::max(from_, offset + 1);
  if (!is_available || room_ < -kExpiredRangesMax) return false;
  const auto range = window_.find(offset);
  const std::int16_t deliveries =
      range == window_.ranges().end() ? std::int16_t{0} : range->second.deliveries;
  const std::size_t parts = change_.parts.size();
  append(change_.parts, archived(offset, offset, deliveries, Cause::kExpired, settings_));
  if (change_.parts.size() > parts) room_ -= 2;
  return true;
}

Change Acquisition::change() && {
  if (acquired_.empty()) change_.lock = {};
  return std::move(change_);
}

}  // namespace kontiki::share
