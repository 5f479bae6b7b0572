#include "share/window.h"

#include <algorithm>

namespace kontiki::share {
namespace {

constexpr std::size_t kRangeBytesMin = 8 + 1;
constexpr std::uint8_t kCauseHasReason = 0x80;

bool is_alike(const Window::Range& a, const Window::Range& b) {
  return a.state == b.state && a.deliveries == b.deliveries && a.lock_ms == b.lock_ms && a.cause == b.cause &&
         a.member == b.member && a.until_ms == b.until_ms && a.reason() == b.reason();
}

std::shared_ptr<const std::string> shared_reason(const std::string& reason) {
  return reason.empty() ? nullptr : std::make_shared<const std::string>(reason);
}

}  // namespace

void write_cause(ByteWriter& out, Cause cause, std::string_view reason) {
  const auto number = static_cast<std::uint8_t>(cause);
  out.fixed(static_cast<std::uint8_t>(reason.empty() ? number : number | kCauseHasReason));
  if (!reason.empty()) out.text(reason);
}

bool read_cause(ByteReader& in, Cause& cause, std::string& reason) {
  const auto number = in.fixed<std::uint8_t>();
  const bool has_reason = (number & kCauseHasReason) != 0;
  cause = static_cast<Cause>(number & ~kCauseHasReason);
  reason = has_reason ? in.text() : std::string();
  return cause <= Cause::kExpired && has_reason != reason.empty();
}

void append(std::vector<Part>& parts, const Part& part) {
  if (!parts.empty()) {
    Part& before = parts.back();
    if (before.last + 1 == part.first && before.state == part.state && before.deliveries == part.deliveries &&
        before.cause == part.cause && before.wait_ms == part.wait_ms && before.reason == part.reason) {
      before.last = part.last;
      return;
    }
  }
  parts.push_back(part);
}

std::int64_t records_in(const std::vector<Part>& parts) {
  std::int64_t records = 0;
  for (const Part& part : parts) records += part.last - part.first + 1;
  return records;
}

// ---- queries --------------------------------------------------------------------------------------------

Window::Ranges::const_iterator Window::find(Offset offset) const {
  const auto next = ranges_.upper_bound(offset);
  if (next == ranges_.begin()) return ranges_.end();
  const auto at = std::prev(next);
  return at->second.last < offset ? ranges_.end() : at;
}

Part Window::part_from(Offset offset) const {
  if (offset < start_) return {.first = offset, .last = start_ - 1, .state = State::kFinished};
  const auto at = find(offset);
  if (at == ranges_.end()) return {.first = offset, .last = kOffsetMax};
  const Range& range = at->second;
  return {.first = offset, .last = range.last, .state = range.state, .deliveries = range.deliveries};
}

std::int64_t Window::unfinished_in(Offset from, Offset to) const {
  from = std::max(from, start_);
  std::int64_t unfinished = std::max<std::int64_t>(to - from, 0);
  for (auto at = find(from); at != ranges_.end() && at->first < to && from < to; ++at)
    if (at->second.state == State::kFinished)
      unfinished -= std::min(at->second.last + 1, to) - std::max(at->first, from);
  return unfinished;
}

Window::Ranges::const_iterator Window::next_available(Offset from) const {
  const auto here = find(from);
  if (here != ranges_.end() && here->second.state == State::kAvailable) return here;
  const auto next = available_.lower_bound(from);
  return next == available_.end() ? ranges_.end() : ranges_.find(*next);
}

const Window::Held* Window::held_by(std::string_view member) const {
  const auto at = held_.find(member);
  return at == held_.end() ? nullptr : &at->second;
}

// ---- changes --------------------------------------------------------------------------------------------

void Window::put(const Part& part, const Lock& lock) {
  const Offset first = std::max(part.first, start_);
  if (part.last < first) return;
  if (const Offset next = end(); next < first) merge_around(insert(next, {.last = first - 1, .member = {}}));
  split(first);
  split(part.last + 1);
  for (auto at = ranges_.lower_bound(first); at != ranges_.end() && at->first <= part.last;) at = erase(at);
  Range range{.last = part.last,
              .state = part.state,
              .deliveries = part.deliveries,
              .cause = part.state == State::kArchiving ? part.cause : Cause::kNone,
              .lock_ms = part.wait_ms,
              .member = {},
              .own_reason = part.state == State::kArchiving ? shared_reason(part.reason) : nullptr};
  if (part.state == State::kAcquired) {
    const auto held = held_.find(lock.member);
    range.member =
        held == held_.end() ? std::make_shared<const std::string>(lock.member) : held->second.member;
    range.lock_ms = lock.ms;
  }
  merge_around(insert(first, std::move(range)));
  drop_finished();
}

void Window::lock_until(Offset first, Offset last, std::string_view member, std::int64_t until_ms) {
  const Held* held = held_by(member);
  if (held == nullptr) return;
  std::vector<std::pair<Offset, Offset>> pieces;
  auto at = held->ranges.upper_bound(first);
  if (at != held->ranges.begin() && ranges_.at(*std::prev(at)).last >= first) --at;
  for (; at != held->ranges.end() && *at <= last; ++at)
    pieces.emplace_back(std::max(*at, first), std::min(ranges_.at(*at).last, last));
  for (const auto& [from, to] : pieces) {
    split(from);
    split(to + 1);
    set_until(ranges_.find(from), until_ms);
  }
}

void Window::back_off_until(Offset first, Offset last, std::int64_t until_ms) {
  for (Offset from = std::max(first, start_); from <= last && from < end();) {
    const Range& range = find(from)->second;
    const Offset to = std::min(range.last, last);
    if (range.state == State::kBackingOff) {
      split(from);
      split(to + 1);
      set_until(ranges_.find(from), until_ms);
    }
    from = to + 1;
  }
}

void Window::restart_locks(std::int64_t now_ms) {
  for (auto at = ranges_.begin(); at != ranges_.end(); ++at)
    if (at->second.state == State::kAcquired || at->second.state == State::kBackingOff)
      at = set_until(at, now_ms + at->second.lock_ms);
}

Window::At Window::set_until(At at, std::int64_t until_ms) {
  unnote(at);
  at->second.until_ms = until_ms;
  note(at);
  return merge_around(at);
}

// The range that holds `at` ends before it, and another begins there.
void Window::split(Offset at) {
  const auto found = find(at);
  if (found == ranges_.end() || found->first == at) return;
  const auto left = ranges_.find(found->first);
  Range right = left->second;
  unnote(left);
  left->second.last = at - 1;
  note(left);
  insert(at, std::move(right));
}

Window::At Window::insert(Offset first, Range range) {
  const auto at = ranges_.emplace(first, std::move(range)).first;
  note(at);
  return at;
}

Window::At Window::erase(At at) {
  unnote(at);
  return ranges_.erase(at);
}

Window::At Window::merge_around(At at) {
  const auto join = [this](At left, At right) {
    if (!is_alike(left->second, right->second)) return right;
    const Offset last = right->second.last;
    erase(right);
    unnote(left);
    left->second.last = last;
    note(left);
    return left;
  };
  if (at != ranges_.begin()) at = join(std::prev(at), at);
  const auto next = std::next(at);
  if (next != ranges_.end() && is_alike(at->second, next->second)) join(at, next);
  return at;
}

void Window::drop_finished() {
  while (!ranges_.empty() && ranges_.begin()->second.state == State::kFinished) {
    start_ = ranges_.begin()->second.last + 1;
    erase(ranges_.begin());
  }
}

void Window::note(At at) {
  const auto& [first, range] = *at;
  const std::int64_t records = range.last - first + 1;
  switch (range.state) {
    case State::kAvailable:
      available_.insert(first);
      break;
    case State::kFinished:
      finished_ += records;
      break;
    case State::kAcquired: {
      Held& held = held_[*range.member];
      held.member = range.member;
      held.ranges.insert(first);
      held.records += records;
      acquired_ += records;
      break;
    }
    case State::kArchiving:
      archiving_.insert(first);
      archiving_records_ += records;
      reason_bytes_ += range.reason().size();
      break;
    case State::kBackingOff:
      backing_off_ += records;
      break;
  }
  if (range.until_ms != kNoDeadline) deadlines_.emplace(range.until_ms, first);
}

void Window::unnote(At at) {
  const auto& [first, range] = *at;
  const std::int64_t records = range.last - first + 1;
  switch (range.state) {
    case State::kAvailable:
      available_.erase(first);
      break;
    case State::kFinished:
      finished_ -= records;
      break;
    case State::kAcquired: {
      const auto held = held_.find(*range.member);
      held->second.ranges.erase(first);
      held->second.records -= records;
      if (held->second.ranges.empty()) held_.erase(held);
      acquired_ -= records;
      break;
    }
    case State::kArchiving:
      archiving_.erase(first);
      archiving_records_ -= records;
      reason_bytes_ -= range.reason().size();
      break;
    case State::kBackingOff:
      backing_off_ -= records;
      break;
  }
  if (range.until_ms != kNoDeadline) deadlines_.erase({range.until_ms, first});
}

bool operator==(const Window& a, const Window& b) {
  const auto is_same = [](const auto& one, const auto& other) {
    const Window::Range& left = one.second;
    const Window::Range& right = other.second;
    const bool is_held_alike =
        left.member == right.member || (left.member && right.member && *left.member == *right.member);
    return one.first == other.first && left.last == right.last && left.state == right.state &&
           left.deliveries == right.deliveries && left.lock_ms == right.lock_ms &&
           left.cause == right.cause && left.reason() == right.reason() && is_held_alike;
  };
  return a.start_ == b.start_ && std::ranges::equal(a.ranges_, b.ranges_, is_same);
}

// ---- saved ----------------------------------------------------------------------------------------------

void Window::write(ByteWriter& out) const {
  out.fixed(start_.value);
  out.fixed(static_cast<std::uint32_t>(held_.size()));
  std::map<std::string_view, std::uint32_t> numbers;
  for (const auto& [member, held] : held_) {
    numbers.emplace(member, static_cast<std::uint32_t>(numbers.size()));
    out.text(member);
  }
  out.fixed(static_cast<std::uint32_t>(ranges_.size()));
  for (const auto& [first, range] : ranges_) {
    out.fixed(range.last.value);
    out.fixed(static_cast<std::uint8_t>(range.state));
    if (range.state != State::kFinished) out.fixed(range.deliveries);
    if (range.state == State::kArchiving) write_cause(out, range.cause, range.reason());
    if (range.state == State::kBackingOff) out.fixed(range.lock_ms);
    if (range.state != State::kAcquired) continue;
    out.fixed(numbers.at(*range.member));
    out.fixed(range.lock_ms);
  }
}

bool Window::read(ByteReader& in) {
  *this = Window(Offset(in.fixed<std::int64_t>()));
  if (start_ < Offset(0) || start_ > kOffsetMax) return false;
  std::vector<std::shared_ptr<const std::string>> members(in.count(4));
  for (auto& member : members) {
    member = std::make_shared<const std::string>(in.text());
    if (&member != members.data() && *member <= **(&member - 1)) return false;
  }
  const std::size_t ranges = in.count(kRangeBytesMin);
  for (std::size_t i = 0; i < ranges && in.ok(); ++i) {
    Range range;
    range.last = Offset(in.fixed<std::int64_t>());
    const auto state = in.fixed<std::uint8_t>();
    range.state = static_cast<State>(state);
    if (state > static_cast<std::uint8_t>(State::kBackingOff)) return false;
    if (range.state != State::kFinished) range.deliveries = in.fixed<std::int16_t>();
    std::string reason;
    if (range.state == State::kArchiving && !read_cause(in, range.cause, reason)) return false;
    range.own_reason = shared_reason(reason);
    if (range.state == State::kBackingOff) range.lock_ms = in.fixed<std::int32_t>();
    if (range.state == State::kAcquired) {
      const auto number = in.fixed<std::uint32_t>();
      if (number >= members.size()) return false;
      range.member = members[number];
      range.lock_ms = in.fixed<std::int32_t>();
    }
    const Offset first = end();
    const bool is_sound = range.last >= first && range.last <= kOffsetMax && range.deliveries >= 0 &&
                          range.lock_ms >= 0 && (i != 0 || range.state != State::kFinished) &&
                          (i == 0 || !is_alike(ranges_.rbegin()->second, range));
    if (!in.ok() || !is_sound) return false;
    insert(first, std::move(range));
  }
  return in.ok() && held_.size() == members.size();
}

}  // namespace kontiki::share
