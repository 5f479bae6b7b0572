#include "partition/children/children.h"

#include "partition/children/child_fields.h"

#include <algorithm>
#include <iterator>
#include <tuple>

namespace kontiki::partition {
namespace {

ChildEnd end_of_archived_child(share::Cause cause) {
  switch (cause) {
    case share::Cause::kAccepted:
      return ChildEnd::kAccepted;
    case share::Cause::kDeliveryLimit:
      return ChildEnd::kOutOfTries;
    case share::Cause::kExpired:
      return ChildEnd::kExpired;
    case share::Cause::kNone:
    case share::Cause::kRejected:
      break;
  }
  return ChildEnd::kRejected;
}

auto row_from(auto& rows, std::uint16_t number) {
  return std::ranges::lower_bound(rows, number, {}, &Children::Row::number);
}

}  // namespace

struct Children::Fields : StoredChildFields {
  // These flags of a row stand above its end, in one byte.
  static constexpr unsigned kIsOpen = 16, kAwaitsSteps = 32;
  using StoredChildFields::fields;

  static void fields(auto& io, Is<Row> auto& self) {
    auto bits = static_cast<std::uint8_t>(std::to_underlying(self.end) | (self.is_open ? kIsOpen : 0) |
                                          (self.awaits_steps ? kAwaitsSteps : 0));
    io(self.number, self.job, bits);
    if constexpr (kIsRead<decltype(self)>) {
      self.end = static_cast<ChildEnd>(bits % kIsOpen);
      self.is_open = (bits & kIsOpen) != 0;
      self.awaits_steps = (bits & kAwaitsSteps) != 0;
    }
    io.require(bits < 2 * kAwaitsSteps && self.end <= ChildEnd::kLost && self.number < kCallChildrenMax &&
               share::is_stored_offset(self.job));
  }
  static void fields(auto& io, Is<Family> auto& self) {
    io(self.origin, self.is_orphaned, self.settled_ms, self.rows);
    io.require(is_time(self.settled_ms) && !self.rows.empty());
    io.require(std::ranges::adjacent_find(self.rows, std::ranges::greater_equal(), &Row::number) ==
               self.rows.end());
  }
};

// ---- queries --------------------------------------------------------------------------------------------

const Children::Row* Children::Family::find(std::uint16_t number) const {
  const auto row = row_from(rows, number);
  return row == rows.end() || row->number != number ? nullptr : &*row;
}

const Children::Family* Children::family(const CallId& call) const {
  const auto found = families_.find(call);
  return found == families_.end() ? nullptr : &found->second;
}

std::optional<Children::Child> Children::child_at(Offset job) const {
  const auto tie = open_.find(job);
  if (tie == open_.end()) return std::nullopt;
  const Family& its = families_.at(tie->second.call);
  return Child{tie->second.call, its, *row_from(its.rows, tie->second.number)};
}

bool Children::awaits_steps(Offset job) const {
  const auto child = has_awaited_steps() ? child_at(job) : std::nullopt;
  return child && child->row.awaits_steps;
}

bool Children::has_old_calls(std::int64_t at_ms, std::int64_t due_ms) const {
  return !settled_.empty() &&
         (settled_.begin()->first + kKeptMs <= due_ms || settled_.rbegin()->first > at_ms + kKeptMs);
}

std::size_t Children::bytes() const {
  // These have the nodes of the containers.
  constexpr std::size_t kFamilyBytes = 240, kOpenBytes = 80;
  return families_.size() * kFamilyBytes + name_bytes_ + rows_ * sizeof(Row) + open_.size() * kOpenBytes;
}

std::size_t Children::saved_bytes() const {
  constexpr std::size_t kFamilyBytes = 47, kRowBytes = 11;
  return families_.size() * kFamilyBytes + name_bytes_ + rows_ * kRowBytes;
}

// ---- what is derived ------------------------------------------------------------------------------------

void Children::note_state(const Family& family, const Row& row, std::int64_t sign) {
  ++changes_;
  if (is_archiving(row.end)) archiving_ += sign;
  if (row.awaits_steps) awaiting_steps_ += sign;
  if (row.end == ChildEnd::kUnfinished && !row.awaits_steps) return;
  if (sign > 0) return void(due_[family.origin.parent_place].insert(row.job));
  const auto jobs = due_.find(family.origin.parent_place);
  jobs->second.erase(row.job);
  if (jobs->second.empty()) due_.erase(jobs);
}

void Children::note(Families::iterator family, const Row& row) {
  if (family->second.open++ == 0) settled_.erase({family->second.settled_ms, family->first});
  open_.emplace_hint(open_.end(), row.job, Tie{family->first, row.number});
  open_offsets_.insert(row.job, row.job);
  note_state(family->second, row, 1);
}

void Children::unnote(Families::iterator family, const Row& row) {
  note_state(family->second, row, -1);
  open_offsets_.erase(row.job, row.job);
  open_.erase(row.job);
  if (--family->second.open == 0) settled_.emplace(family->second.settled_ms, family->first);
}

// The family has no open row.
void Children::erase(Families::iterator family) {
  settled_.erase({family->second.settled_ms, family->first});
  rows_ -= family->second.rows.size();
  name_bytes_ -= family->second.origin.parent_place.queue.size();
  families_.erase(family);
  if (is_empty()) group_.clear();
}

template <class Edit>
void Children::edit(Offset first, Offset last, Edit change) {
  for (auto tie = open_.lower_bound(first); tie != open_.end() && tie->first <= last; ++tie) {
    Family& its = families_.at(tie->second.call);
    Row& row = *row_from(its.rows, tie->second.number);
    Row after = row;
    change(after);
    if (after == row) continue;
    note_state(its, row, -1);
    row = after;
    note_state(its, row, 1);
  }
}

// ---- changes --------------------------------------------------------------------------------------------

// A page may bring a child that is known as settled, or at another offset.
void Children::add(const ChildRows& call, const ChildRows::Row& row) {
  if (open_.contains(row.job)) return;
  const auto [family, is_new] = families_.try_emplace(call.call, Family{.origin = call.origin});
  if (is_new) name_bytes_ += call.origin.parent_place.queue.size();
  std::vector<Row>& rows = family->second.rows;
  if (is_new) rows.reserve(call.rows.size());
  auto place = row_from(rows, row.number);
  if (place == rows.end() || place->number != row.number) {
    place = rows.insert(place, Row());
    ++rows_;
  } else if (place->is_open) {
    unnote(family, *place);
  }
  *place = {.number = row.number, .awaits_steps = row.awaits_steps, .job = row.job};
  note(family, *place);
}

void Children::announce(AnnounceChildren children) {
  group_ = children.group;
  announced_ = std::move(children);
}

void Children::drop_announcement() {
  announced_.reset();
  if (is_empty()) group_.clear();
}

void Children::take_records(Offset base, Offset end, bool has_records) {
  if (!announced_) return;
  for (const ChildRows& call : announced_->calls)
    for (const ChildRows::Row& row : call.rows)
      if (has_records && row.job >= base && row.job < end) add(call, row);
  drop_announcement();
}

void Children::follow(const share::Change& change, std::optional<ChildEnd> finished) {
  using enum ChildEnd;
  if (open_.empty() || change.group != group_) return;
  const auto runs_again = [](Row& row) { row.end = is_archiving(row.end) ? kUnfinished : row.end; };
  // Nobody knows what became of the jobs that a new start skips.
  if (change.kind == share::Change::Kind::kBegin) forget(Offset(0), change.start - 1);
  if (change.kind != share::Change::Kind::kParts) edit(Offset(0), share::kOffsetMax, runs_again);
  for (const share::Part& part : change.parts) {
    if (part.state == share::State::kArchiving) {
      edit(part.first, part.last, [&](Row& row) {
        if (row.end == kUnfinished || is_archiving(row.end)) row.end = end_of_archived_child(part.cause);
      });
    } else if (part.state != share::State::kFinished) {
      if (archiving_ > 0 && part.state != share::State::kAcquired) edit(part.first, part.last, runs_again);
    } else if (finished) {
      edit(part.first, part.last, [&](Row& row) {
        if (row.end == kUnfinished || is_archiving(row.end)) row.end = *finished;
      });
    } else {
      forget(part.first, part.last);
    }
  }
}

void Children::end(Offset first, Offset last, ChildEnd end) {
  edit(first, last, [end](Row& row) { row.end = row.end == ChildEnd::kUnfinished ? end : row.end; });
}

// The rows of a family go together, so that a large one is not moved for each of them.
void Children::forget(Offset first, Offset last) {
  constexpr Offset kDropped = kNoOffset;
  std::set<CallId> touched;
  for (auto tie = open_.lower_bound(first); tie != open_.end() && tie->first <= last;) {
    const Tie its = (tie++)->second;
    const auto family = families_.find(its.call);
    Row& row = *row_from(family->second.rows, its.number);
    unnote(family, row);
    row.job = kDropped;
    touched.insert(its.call);
  }
  for (const CallId& call : touched) {
    const auto family = families_.find(call);
    rows_ -= std::erase_if(family->second.rows, [&](const Row& row) { return row.job == kDropped; });
    if (family->second.rows.empty()) erase(family);
  }
}

void Children::apply(const ChildPage& page, const std::function<bool(Offset)>& is_unfinished) {
  forget(page.from, page.to - 1);
  for (const ChildRows& call : page.calls)
    for (const ChildRows::Row& row : call.rows)
      if (is_unfinished(row.job)) add(call, row);
  if (!is_empty()) group_ = page.group;
}

void Children::apply(const SettleChildren& settle) {
  for (const Offset job : settle.resumed) edit(job, job, [](Row& row) { row.awaits_steps = false; });
  for (const CallId& call : settle.orphaned)
    if (const auto family = families_.find(call); family != families_.end()) {
      family->second.is_orphaned = true;
      ++changes_;
    }
  for (const Offset job : settle.settled) {
    const auto tie = open_.find(job);
    if (tie == open_.end()) continue;
    const auto family = families_.find(tie->second.call);
    Row& row = *row_from(family->second.rows, tie->second.number);
    family->second.settled_ms = settle.at_ms;
    unnote(family, row);
    row.is_open = false;
  }
  forget_old_calls(settle.at_ms, settle.due_ms);
}

void Children::forget_old_calls(std::int64_t at_ms, std::int64_t due_ms) {
  // A clock that was years ahead must not keep rows for years.
  while (!settled_.empty() && settled_.rbegin()->first > at_ms + kKeptMs) {
    const CallId call = settled_.extract(std::prev(settled_.end())).value().second;
    families_.at(call).settled_ms = at_ms;
    settled_.emplace(at_ms, call);
  }
  while (!settled_.empty() && settled_.begin()->first + kKeptMs <= due_ms)
    erase(families_.find(settled_.begin()->second));
}

// ---- snapshot -------------------------------------------------------------------------------------------

void Children::write(ByteWriter& out) const {
  write_fields(out, Fields{}, group_, families_, announced_);
}

bool Children::read(ByteReader& in) {
  *this = Children();
  if (!read_fields(in, Fields{}, group_, families_, announced_)) return false;
  for (auto family = families_.begin(); family != families_.end(); ++family) {
    rows_ += family->second.rows.size();
    name_bytes_ += family->second.origin.parent_place.queue.size();
    for (const Row& row : family->second.rows) {
      if (row.is_open && open_.contains(row.job)) return false;
      if (row.is_open) note(family, row);
    }
    if (family->second.open == 0) settled_.emplace(family->second.settled_ms, family->first);
  }
  return group_.empty() == is_empty();
}

bool operator==(const Children& a, const Children& b) {
  const auto members = [](const Children& of) {
    return std::tie(of.group_, of.families_, of.announced_, of.open_, of.open_offsets_, of.due_, of.settled_,
                    of.archiving_, of.awaiting_steps_, of.rows_, of.name_bytes_);
  };
  return members(a) == members(b);
}

std::string Children::broken_invariant() const {
  ByteWriter out;
  write(out);
  ByteReader in(out.bytes());
  Children anew;
  if (!anew.read(in)) return "the rows of a call are not in order, or two open children have one job";
  return anew == *this ? std::string() : "the counts or the indexes of the children differ from their rows";
}

}  // namespace kontiki::partition
