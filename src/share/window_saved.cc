// Window: what of it is the replicated state, and its bytes. Format: docs/format/partition-snapshot.md.

#include "model/member_id.h"
#include "share/window.h"

#include <algorithm>
#include <unordered_map>
#include <utility>

namespace kontiki::share {
namespace {

constexpr std::int32_t kLongWaitFollows = -1;
constexpr std::size_t kRangeBytesMin = 8 + 1;

bool has_end(State state) {
  return state == State::kAcquired || state == State::kBackingOff;
}

}  // namespace

void write_wait(ByteWriter& out, const std::int64_t& wait_ms) {
  const bool is_long = wait_ms > INT32_MAX;
  out.fixed(is_long ? kLongWaitFollows : static_cast<std::int32_t>(wait_ms));
  if (is_long) out.fixed(wait_ms);
}

std::int64_t read_wait(ByteReader& in) {
  const auto short_ms = in.fixed<std::int32_t>();
  if (short_ms != kLongWaitFollows) return short_ms;
  const auto long_ms = in.fixed<std::int64_t>();
  return long_ms > INT32_MAX && long_ms <= kWaitMsMax ? long_ms : -1;
}

bool operator==(const Window& a, const Window& b) {
  const auto is_same = [](const auto& one, const auto& other) {
    const Window::Range& left = one.second;
    const Window::Range& right = other.second;
    const bool is_held_alike =
        left.holder == right.holder || (left.holder && right.holder && *left.holder == *right.holder);
    return one.first == other.first && left.last == right.last && left.state == right.state &&
           left.deliveries == right.deliveries && left.lock_ms == right.lock_ms &&
           left.ends_ms == right.ends_ms && left.cause == right.cause && left.reason() == right.reason() &&
           is_held_alike;
  };
  return a.start_ == b.start_ && std::ranges::equal(a.ranges_, b.ranges_, is_same) &&
         a.parked_ == b.parked_ && a.ranks_ == b.ranks_ && a.last_rank_ == b.last_rank_ &&
         a.spent_ == b.spent_ && a.plain_ == b.plain_ &&
         (a.plain_.empty() || a.is_plain_keyless_ == b.is_plain_keyless_);
}

Form Window::shortest_form() const {
  const bool is_short = known_ends_ == 0 && parked_.pages().empty() && parked_.offsets().empty() &&
                        last_rank_ == Rank{Offset(0), 0} && ranks_.empty() && plain_.empty();
  return is_short ? Form::kShort : Form::kLong;
}

void Window::write(ByteWriter& out, Form form) const {
  out.fixed(start_.value);
  out.fixed(static_cast<std::uint32_t>(held_.size()));
  std::unordered_map<const Holder*, std::uint32_t> numbers(held_.size());  // ranges share the holders
  for (const auto& [member, held] : held_) {
    numbers.emplace(held.holder.get(), static_cast<std::uint32_t>(numbers.size()));
    out.text(member);
  }
  out.fixed(static_cast<std::uint32_t>(ranges_.size()));
  for (const auto& [first, range] : ranges_) {
    out.fixed(range.last.value);
    out.fixed(static_cast<std::uint8_t>(range.state));
    if (range.state != State::kFinished) out.fixed(range.deliveries);
    if (range.state == State::kArchiving) write_cause(out, range.cause, range.reason());
    if (range.state == State::kBackingOff) write_wait(out, range.lock_ms);
    if (range.state == State::kAcquired) {
      out.fixed(numbers.at(range.holder.get()));
      out.fixed(static_cast<std::int32_t>(range.lock_ms));
    }
    if (form == Form::kLong && has_end(range.state)) out.fixed(range.ends_ms);
  }
  if (form == Form::kShort) return;
  parked_.write(out);
  share::write(out, last_rank_);
  out.fixed(static_cast<std::uint32_t>(ranks_.size()));
  for (const auto& [offset, rank] : ranks_) {
    out.fixed(offset.value);
    share::write(out, rank);
  }
  out.fixed(static_cast<std::uint8_t>(is_plain_keyless_ && !plain_.empty()));
  out.fixed(static_cast<std::uint32_t>(plain_.runs().size()));
  for (const auto& [first, last] : plain_.runs()) {
    out.fixed(first.value);
    out.fixed(last.value);
  }
}

bool Window::read(ByteReader& in, Form form) {
  *this = Window();
  if (!share::read(in, start_) || !read_ranges(in, form) || (form == Form::kLong && !read_waiting(in)))
    return false;
  const OffsetBitmap& parked = parked_.offsets();
  std::int64_t among_finished = 0;
  for (const auto& [first, range] : ranges_)
    if (range.state == State::kFinished) among_finished += parked.count_in(first, range.last);
  return among_finished == parked.count() && part_from(start_).state != State::kFinished;
}

bool Window::has_stated_takers() const {
  return !std::ranges::all_of(held_, [](const auto& one) { return one.second.holder->is_encoded_in_id(); });
}

void Window::write_takers(ByteWriter& out) const {
  for (const auto& [member, held] : held_) share::write(out, held.holder->taker);
}

bool Window::read_takers(ByteReader& in) {
  for (auto& [member, held] : held_) {
    Taker taker;
    if (!share::read(in, taker)) return false;
    held.holder = std::make_shared<const Holder>(member, std::move(taker));
    for (const Offset first : held.ranges) ranges_.at(first).holder = held.holder;
  }
  return true;
}

bool Window::read_waiting(ByteReader& in) {
  if (!parked_.read(in) || !share::read(in, last_rank_)) return false;
  for (std::size_t left = in.count(8 + 8 + 4); left > 0; --left) {
    Offset offset;
    if (!share::read(in, offset) || (!ranks_.empty() && offset <= ranks_.rbegin()->first)) return false;
    if (!share::read(in, ranks_[offset])) return false;
  }
  const auto is_keyless = in.fixed<std::uint8_t>();
  is_plain_keyless_ = is_keyless == 1;
  Offset from = start_;
  for (std::size_t left = in.count(8 + 8); left > 0; --left) {
    OffsetSet::Run run;
    if (!share::read(in, run.first) || !share::read(in, run.last) || run.first < from || run.last < run.first)
      return false;
    plain_.insert(run.first, run.last);
    from = run.last + 2;
  }
  return in.ok() && is_keyless <= 1;
}

bool Window::read_ranges(ByteReader& in, Form form) {
  std::vector<std::shared_ptr<const Holder>> members(in.count(4));
  for (auto& holder : members) {
    const std::string member = in.text();
    holder = std::make_shared<const Holder>(member, decode_member_id(member).taker);
    if (&holder != members.data() && member <= (*(&holder - 1))->member) return false;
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
    if (!reason.empty()) range.own_reason = std::make_shared<const std::string>(std::move(reason));
    if (range.state == State::kBackingOff) range.lock_ms = read_wait(in);
    if (range.state == State::kAcquired) {
      const auto number = in.fixed<std::uint32_t>();
      if (number >= members.size()) return false;
      range.holder = members[number];
      range.lock_ms = in.fixed<std::int32_t>();
    }
    if (form == Form::kLong && has_end(range.state)) range.ends_ms = read_time(in);
    const Offset first = end();
    const bool is_sound = range.last >= first && range.last <= kOffsetMax && range.deliveries >= 0 &&
                          range.lock_ms >= 0 && (i == 0 || !is_alike(ranges_.rbegin()->second, range));
    if (!in.ok() || !is_sound) return false;
    insert(ranges_.end(), first, std::move(range));
  }
  return in.ok() && held_.size() == members.size();
}

}  // namespace kontiki::share
