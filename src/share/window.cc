#include "share/window.h"

#include "share/worker_result.h"

#include <algorithm>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::uint8_t kCauseHasReason = 0x80;
constexpr std::int64_t kParkedRunMax = 64;    // offsets that one part_from() looks at
constexpr std::int32_t kLockGraceMs = 1'000;  // for a holder whose renewal has found no leader

std::shared_ptr<const std::string> shared_reason(const std::string& reason) {
  return reason.empty() ? nullptr : std::make_shared<const std::string>(reason);
}

std::size_t bytes_of_a_result(const Window::Range& range) {
  constexpr std::size_t kBesideTextBytes = 128;  // the id and the header
  return range.has_result() ? range.reason().size() + kBesideTextBytes : 0;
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
  if (cause == Cause::kAccepted) return is_result_reason(reason);
  return cause <= Cause::kExpired && has_reason != reason.empty();
}

void append(std::vector<Part>& parts, const Part& part) {
  if (!parts.empty()) {
    Part& before = parts.back();
    if (before.last + 1 == part.first && before.state == part.state && before.deliveries == part.deliveries &&
        before.cause == part.cause && before.wait_ms == part.wait_ms && before.reason == part.reason &&
        before.is_accepted == part.is_accepted) {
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
  Part part{.first = offset, .last = range.last, .state = range.state, .deliveries = range.deliveries};
  if (range.has_result()) part.cause = range.cause;
  const OffsetBitmap& parked = parked_.offsets();
  const auto next = range.state == State::kFinished ? parked.next(offset) : std::nullopt;
  if (!next) return part;
  if (*next > offset) {
    part.last = std::min(part.last, *next - 1);
    return part;
  }
  part.state = State::kParked;
  part.last = parked.count_in(offset, offset + (kParkedRunMax - 1)) == kParkedRunMax
                  ? offset + (kParkedRunMax - 1)
                  : offset;
  while (part.last - offset + 1 < kParkedRunMax && parked.contains(part.last + 1)) ++part.last;
  return part;
}

Offset Window::next_in_memory(Offset from) const {
  from = std::max(from, start_);
  const auto at = find(from);
  return at != ranges_.end() && at->second.state == State::kFinished ? at->second.last + 1 : from;
}

std::int64_t Window::unfinished_in(Offset from, Offset to) const {
  from = std::max(from, start_);
  if (to <= from) return 0;
  std::int64_t count = to - from + parked_.offsets().count_in(from, to - 1);
  for (auto at = find(from); at != ranges_.end() && at->first < to; ++at)
    if (at->second.state == State::kFinished)
      count -= std::min(at->second.last + 1, to) - std::max(at->first, from);
  return count;
}

Rank Window::rank_of(Offset offset) const {
  const auto at = ranks_.find(offset);
  return at == ranks_.end() ? Rank{offset} : at->second;
}

Offset Window::next_ranked(Offset from) const {
  const auto at = ranks_.lower_bound(from);
  return at == ranks_.end() ? kOffsetMax : at->first;
}

std::optional<Offset> Window::plain_until(Offset offset, bool must_be_keyless) const {
  const auto run = must_be_keyless && !is_plain_keyless_ ? std::nullopt : plain_.run_of(offset);
  return run ? std::optional(run->last) : std::nullopt;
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

void Window::put(const Part& part, const Lock& lock, std::int64_t decided_ms) {
  const Offset first = std::max(part.first, start_);
  if (part.last < first) return;
  parked_.remove(part.first, part.last);
  Range range{.last = part.last,
              .state = part.state,
              .deliveries = part.deliveries,
              .cause = part.state == State::kArchiving ? part.cause : Cause::kNone,
              .lock_ms = part.wait_ms,
              .holder = {},
              .own_reason = part.state == State::kArchiving ? shared_reason(part.reason) : nullptr};
  if (part.state == State::kAcquired) {
    const auto held = held_.find(lock.member);
    range.holder =
        held == held_.end() ? std::make_shared<const Holder>(lock.member, lock.taker()) : held->second.holder;
    range.lock_ms = lock.ms;
  }
  const bool has_end = part.state == State::kAcquired || part.state == State::kBackingOff;
  if (has_end && decided_ms > 0) range.ends_ms = std::min(decided_ms + range.lock_ms, kTimeMaxMs);
  place(first, std::move(range));
  drop_finished();
}

void Window::park(const NewPage& page) {
  parked_.add(page, start_);
  for (const auto& [first, last] : offsets_of(page.rows))
    if (last >= start_)
      place(std::max(first, start_), {.last = last, .state = State::kFinished, .holder = {}});
  drop_finished();
}

void Window::set_rank(Offset offset, Rank rank) {
  last_rank_ = std::max(last_rank_, rank);
  if (next_in_memory(offset) == offset) ranks_[offset] = rank;
}

void Window::note_plain(const PlainRun& run) {
  if (std::exchange(is_plain_keyless_, run.is_keyless) != run.is_keyless) plain_ = OffsetSet();
  if (run.last >= start_) plain_.insert(std::max(run.first, start_), run.last);
}

void Window::place(Offset first, Range range) {
  if (const Offset next = end(); next < first)
    merge_around(insert(ranges_.end(), next, {.last = first - 1, .holder = {}}));
  if (range.state == State::kFinished && !ranks_.empty())
    ranks_.erase(ranks_.lower_bound(first), ranks_.upper_bound(range.last));
  // One search serves all steps, because mixed priorities give each job a range of its own.
  const auto at = split(first);
  if (at == ranges_.end()) return void(merge_around(insert(at, first, std::move(range))));
  if (at->second.last > range.last) split(at, range.last + 1);
  for (Offset covered = at->second.last; covered < range.last && std::next(at) != ranges_.end();) {
    const auto next = std::next(at);
    if (next->second.last > range.last) split(next, range.last + 1);
    covered = next->second.last;
    erase(next);
  }
  unnote(at);
  at->second = std::move(range);
  note(at);
  merge_around(at);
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
    const auto piece = split(from);
    if (piece->second.last > to) split(piece, to + 1);
    set_until(piece, until_ms);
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
  parked_.see_all(now_ms);
}

void Window::shorten_locks(std::int64_t now_ms, std::int64_t wall_ms) {
  for (auto at = ranges_.begin(); at != ranges_.end(); ++at) {
    const Range& range = at->second;
    if (range.ends_ms == 0 || range.until_ms == kNoDeadline) continue;
    const std::int64_t least_ms = range.state == State::kAcquired ? kLockGraceMs : 0;
    const std::int64_t until_ms = now_ms + std::max(range.ends_ms - wall_ms, least_ms);
    if (until_ms < range.until_ms) at = set_until(at, until_ms);
  }
}

bool Window::is_alike(const Range& a, const Range& b) {
  return a.state == b.state && a.deliveries == b.deliveries && a.lock_ms == b.lock_ms && a.cause == b.cause &&
         a.holder == b.holder && a.ends_ms == b.ends_ms && a.until_ms == b.until_ms &&
         a.reason() == b.reason();
}

Window::At Window::set_until(At at, std::int64_t until_ms) {
  const std::int64_t before_ms = std::exchange(at->second.until_ms, until_ms);
  if (before_ms != kNoDeadline) deadlines_.erase({before_ms, at->first});
  if (until_ms != kNoDeadline) deadlines_.emplace_hint(deadlines_.end(), until_ms, at->first);
  return merge_around(at);
}

void Window::set_last(At at, Offset last) {
  count(at->second, last - at->second.last);
  at->second.last = last;
}

// The range that holds `at` ends before it, and another begins there. Returns the first range from `at` on.
Window::At Window::split(Offset at) {
  const auto next = ranges_.lower_bound(at);
  return next == ranges_.begin() || std::prev(next)->second.last < at ? next : split(std::prev(next), at);
}

Window::At Window::split(At left, Offset at) {
  Range right = left->second;
  set_last(left, at - 1);
  return insert(std::next(left), at, std::move(right));
}

Window::At Window::insert(At before, Offset first, Range range) {
  const auto at = ranges_.emplace_hint(before, first, std::move(range));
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
    set_last(left, last);
    return left;
  };
  if (at != ranges_.begin()) at = join(std::prev(at), at);
  const auto next = std::next(at);
  if (next != ranges_.end() && is_alike(at->second, next->second)) join(at, next);
  return at;
}

void Window::drop_finished() {
  if (ranges_.empty() || ranges_.begin()->second.state != State::kFinished) return;
  const Offset behind = ranges_.begin()->second.last + 1;
  const Offset start = std::min(parked_.offsets().next(start_).value_or(behind), behind);
  if (start == start_) return;
  split(start);
  erase(ranges_.begin());
  if (!plain_.empty()) plain_.erase(start_, start - 1);
  start_ = start;
}

void Window::count(const Range& range, std::int64_t records) {
  switch (range.state) {
    case State::kFinished:
      finished_ += records;
      break;
    case State::kAcquired:
      held_.find(range.holder->member)->second.records += records;
      acquired_ += records;
      break;
    case State::kArchiving:
      (range.has_result() ? result_records_ : archiving_records_) += records;
      // A negative number wraps around, and so subtracts.
      result_bytes_ += static_cast<std::size_t>(records) * bytes_of_a_result(range);
      break;
    case State::kBackingOff:
      backing_off_ += records;
      break;
    case State::kAvailable:
    case State::kParked:
      break;
  }
}

void Window::note(At at) {
  const auto& [first, range] = *at;
  if (range.state == State::kAvailable) available_.emplace_hint(available_.end(), first);
  if (range.state == State::kAcquired) {
    Held& held = held_[range.holder->member];
    held.holder = range.holder;
    held.ranges.emplace_hint(held.ranges.end(), first);
  }
  if (range.state == State::kArchiving) {
    std::set<Offset>& waiting = range.has_result() ? results_ : archiving_;
    waiting.emplace_hint(waiting.end(), first);
    reason_bytes_ += range.reason().size();
    if (!range.has_result()) letter_bytes_ += range.reason().size();
  }
  count(range, range.last - first + 1);
  ++ranges_in_.at(static_cast<std::size_t>(range.state));
  if (range.ends_ms != 0) ++known_ends_;
  if (range.until_ms != kNoDeadline) deadlines_.emplace(range.until_ms, first);
}

void Window::unnote(At at) {
  const auto& [first, range] = *at;
  count(range, -(range.last - first + 1));
  if (range.state == State::kAvailable) available_.erase(first);
  if (range.state == State::kAcquired) {
    const auto held = held_.find(range.holder->member);
    held->second.ranges.erase(first);
    if (held->second.ranges.empty()) held_.erase(held);
  }
  if (range.state == State::kArchiving) {
    (range.has_result() ? results_ : archiving_).erase(first);
    reason_bytes_ -= range.reason().size();
    if (!range.has_result()) letter_bytes_ -= range.reason().size();
  }
  --ranges_in_.at(static_cast<std::size_t>(range.state));
  if (range.ends_ms != 0) --known_ends_;
  if (range.until_ms != kNoDeadline) deadlines_.erase({range.until_ms, first});
}

}  // namespace kontiki::share
