#include "partition/steps/step_table.h"

#include "base/fields.h"
#include "model/child_jobs.h"
#include "share/fields.h"
#include "share/recent_verdicts.h"

#include <algorithm>
#include <utility>

namespace kontiki::partition {
namespace {

Offset as_bit(Index entry) {
  return Offset(static_cast<std::int64_t>(entry.value));
}

std::optional<StepKind> awaited_among(std::span<const StepPlace> places) {
  for (const StepKind kind : {StepKind::kSignal, StepKind::kCall, StepKind::kSleep})
    if (std::ranges::any_of(places,
                            [kind](const StepPlace& one) { return one.is_awaited && one.kind == kind; }))
      return kind;
  return std::nullopt;
}

bool is_ended_wait(const StepPlace& place) {
  return place.is_awaited && place.state != StepState::kOpen;
}

void put_step(std::vector<StepPlace>& places, const JobStep& step, Index entry) {
  const StepKey key = step.key();
  auto place = std::ranges::find(places, key, &StepPlace::key);
  if (place == places.end())
    place = places.insert(place, {.entry = entry, .key = key});
  else if (!place->is_replaceable())
    return;
  else if (!step.is_open() && step.kind != StepKind::kCursor)
    place = std::rotate(place, place + 1, places.end());
  place->entry = entry;
  place->value_bytes = counted_bytes_of(step);
  place->kind = step.kind;
  place->state = step.state;
  place->is_awaited = place->is_awaited && is_wait(step.kind);
  place->has_failed = step.has_failed;
}

struct StepPlaceFields {
  static constexpr unsigned kIsAwaited = 1, kHasFailed = 2;

  static void fields(auto& io, Is<StepPlace> auto& self) {
    auto flags =
        static_cast<std::uint8_t>((self.is_awaited ? kIsAwaited : 0) | (self.has_failed ? kHasFailed : 0));
    io(self.entry, self.key, self.value_bytes, self.in_block, self.kind, self.state, flags);
    if constexpr (kIsRead<decltype(self)>) {
      self.is_awaited = (flags & kIsAwaited) != 0;
      self.has_failed = (flags & kHasFailed) != 0;
    }
    io.require(flags < 2 * kHasFailed && self.kind <= StepKind::kLost && self.state <= StepState::kFailed);
    io.require(share::is_stored_offset(as_bit(self.entry)));
  }
};

}  // namespace

std::uint32_t counted_bytes_of(const JobStep& step) {
  if (step.kind != StepKind::kCall) return static_cast<std::uint32_t>(step.value.size());
  return static_cast<std::uint32_t>(counted_bytes_of_call(step.value.bytes()) + step.contents.size());
}

// ---- queries --------------------------------------------------------------------------------------------

std::span<const StepPlace> StepTable::places_of(Offset job) const {
  const std::int64_t in_block = job.value % kBlockJobs;
  const auto block = blocks_.find(job - in_block);
  if (block == blocks_.end()) return {};
  return std::ranges::equal_range(block->second, in_block, {}, &StepPlace::in_block);
}

const StepPlace* StepTable::find(Offset job, StepKey key) const {
  const std::span<const StepPlace> places = places_of(job);
  const auto place = std::ranges::find(places, key, &StepPlace::key);
  return place == places.end() ? nullptr : &*place;
}

std::optional<Offset> StepTable::next_job(Offset from) const {
  for (auto block = blocks_.lower_bound(from - (kBlockJobs - 1)); block != blocks_.end(); ++block) {
    const auto place = std::ranges::lower_bound(block->second, from - block->first, {}, &StepPlace::in_block);
    if (place != block->second.end()) return block->first + std::int64_t{place->in_block};
  }
  return std::nullopt;
}

std::optional<StepKind> StepTable::awaited_by(Offset job) const {
  return awaited_among(places_of(job));
}

bool StepTable::has_waits(Offset job) const {
  return std::ranges::any_of(places_of(job), is_wait, &StepPlace::kind);
}

std::int64_t StepTable::live_entries_in(Index first, Index last) const {
  const Index end = std::min(last, Index(static_cast<std::uint64_t>(share::kOffsetMax.value)));
  return entries_.empty() || first > end ? 0 : entries_.count_in(as_bit(first), as_bit(end));
}

std::optional<Index> StepTable::next_live_entry(Index from) const {
  return entries_.next(as_bit(from)).transform([](Offset bit) {
    return Index(static_cast<std::uint64_t>(bit.value));
  });
}

Index StepTable::newest_entry() const {
  return Index(entries_.empty() ? 0 : static_cast<std::uint64_t>(entries_.highest().value));
}

std::size_t StepTable::bytes() const {
  constexpr std::size_t kBlockBytes = 96;
  return static_cast<std::size_t>(places_) * sizeof(StepPlace) + blocks_.size() * kBlockBytes +
         entries_.saved_bytes();
}

// ---- changes --------------------------------------------------------------------------------------------

void StepTable::count(std::span<const StepPlace> places, std::int64_t sign) {
  places_ += sign * std::ssize(places);
  const auto kind = awaited_among(places);
  if (kind == StepKind::kSleep) waiting_.for_sleep += sign;
  if (kind == StepKind::kSignal) waiting_.for_signal += sign;
  if (kind == StepKind::kCall) waiting_.for_children += sign;
}

template <class Edit>
void StepTable::edit(Offset job, Edit change) {
  const std::int64_t in_block = job.value % kBlockJobs;
  const auto block = blocks_.try_emplace(job - in_block).first;
  Places& all = block->second;
  const auto before = std::ranges::equal_range(all, in_block, {}, &StepPlace::in_block);
  Places after(before.begin(), before.end());
  change(after);
  for (StepPlace& place : after) place.in_block = static_cast<std::uint8_t>(in_block);

  count(before, -1);
  count(after, 1);
  // Most steps keep their order, and several steps may share an entry.
  auto next = after.begin();
  for (const StepPlace& place : before) {
    const auto found = std::ranges::find(next, after.end(), place.entry, &StepPlace::entry);
    if (found != after.end())
      next = found;
    else if (!std::ranges::contains(after, place.entry, &StepPlace::entry))
      entries_.erase(as_bit(place.entry), as_bit(place.entry));
  }
  if (!awaited_among(after)) due_.erase(job, job);

  const auto position = all.erase(before.begin(), before.end()) - all.begin();
  // Doubling would waste a third of the table.
  if (const std::size_t size = all.size() + after.size(); size > all.capacity()) all.reserve(size + size / 8);
  all.insert(all.begin() + position, after.begin(), after.end());
  if (all.size() < all.capacity() / 4) all.shrink_to_fit();
  if (all.empty()) blocks_.erase(block);
}

void StepTable::apply(const SaveSteps& save, Index entry) {
  group_ = save.group;
  edit(save.job, [&](Places& places) {
    if (places.size() < save.earlier_steps)
      for (const JobStep& step : lost_steps(save.earlier_steps - places.size(), places.size()))
        put_step(places, step, entry);
    for (const JobStep& step : save.steps) put_step(places, step, entry);
    for (StepPlace& place : places) {
      if (!save.awaited.empty())
        place.is_awaited = is_wait(place.kind) && std::ranges::contains(save.awaited, place.key);
      const bool can_fail = is_wait(place.kind) || place.state == StepState::kFailed;
      if (can_fail && std::ranges::contains(save.failed, place.key)) place.has_failed = true;
    }
    for (const StepKey key : save.ended) {
      const auto place = std::ranges::find(places, key, &StepPlace::key);
      if (place == places.end() || place->state != StepState::kOpen) continue;
      place->state = state_after_time(place->kind);
      std::rotate(place, place + 1, places.end());
    }
    if (std::ranges::contains(places, entry, &StepPlace::entry)) entries_.insert(as_bit(entry));
    if (!save.awaited.empty()) due_.erase(save.job, save.job);
    if (save.wakes || std::ranges::any_of(places, is_ended_wait)) due_.insert(save.job);
  });
}

void StepTable::end_waits(Offset first, Offset last) {
  if (waiting_.all() == 0) return;
  for (auto job = next_job(first); job && *job <= last; job = next_job(*job + 1))
    if (awaited_by(*job))
      edit(*job, [](Places& places) {
        for (StepPlace& place : places) place.is_awaited = false;
      });
}

void StepTable::drop(Offset first, Offset last) {
  for (auto job = next_job(first); job && *job <= last; job = next_job(*job + 1))
    edit(*job, [](Places& places) { places.clear(); });
}

// A wait lasts from the give-back until the job leaves its back-off. A page may hold the job meanwhile.
void StepTable::follow(const share::Change& change, const share::Window* window) {
  using Kind = share::Change::Kind;
  if (is_empty() || change.group != group_ || (change.kind == Kind::kParts && window == nullptr)) return;
  if (change.kind != Kind::kParts) end_waits(Offset(0), share::kOffsetMax);
  if (change.kind == Kind::kBegin) drop(Offset(0), change.start - 1);
  const bool gives_back = share::verdict_in(change) == share::VerdictKind::kGiveBack;
  for (const share::Part& part : change.parts) {
    if (part.state == share::State::kFinished) {
      drop(part.first, part.last);
    } else if (part.state != share::State::kBackingOff) {
      end_waits(part.first, part.last);
    } else if (!gives_back && window != nullptr) {
      for (auto job = next_job(part.first); job && *job <= part.last; job = next_job(*job + 1))
        if (window->part_from(*job).state == share::State::kAcquired) end_waits(*job, *job);
    }
  }
}

// ---- snapshot -------------------------------------------------------------------------------------------

void StepTable::write(ByteWriter& out) const {
  write_fields(out, StepPlaceFields{}, group_, blocks_, due_);
}

bool StepTable::read(ByteReader& in) {
  *this = StepTable();
  if (!read_fields(in, StepPlaceFields{}, group_, blocks_, due_)) return false;
  for (auto& [first, places] : blocks_) {
    if (!share::is_stored_offset(first) || first.value % kBlockJobs != 0 || places.empty() ||
        !std::ranges::is_sorted(places, {}, &StepPlace::in_block) || places.back().in_block >= kBlockJobs)
      return false;
    places.shrink_to_fit();
    for (const StepPlace& place : places) entries_.insert(as_bit(place.entry));
  }
  for (auto job = next_job(Offset(0)); job; job = next_job(*job + 1)) count(places_of(*job), 1);
  return !group_.empty() || blocks_.empty();
}

std::string StepTable::broken_invariant() const {
  ByteWriter out;
  write(out);
  const Slice saved = out.take();
  ByteReader in(saved.bytes());
  StepTable anew;
  if (!anew.read(in)) return "the blocks of steps are not in order";
  if (anew != *this) return "the counts or the entries of the steps differ from their places";
  for (auto job = due_.next(Offset(0)); job; job = due_.next(*job + 1))
    if (!awaited_by(*job)) return "a job is due, but does not wait";
  for (auto job = next_job(Offset(0)); job; job = next_job(*job + 1)) {
    const std::span<const StepPlace> places = places_of(*job);
    if (std::ranges::any_of(places, is_ended_wait) && !due_.contains(*job))
      return "a job waits for a step that has ended, but is not due";
    for (const StepPlace& place : places)
      if (find(*job, place.key) != &place) return "a job has two steps with one key";
  }
  return {};
}

}  // namespace kontiki::partition
