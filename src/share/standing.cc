#include "share/standing.h"

#include "share/acknowledgement.h"
#include "share/parking/pager.h"
#include "share/worker_output.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace kontiki::share {
namespace {

// The leader's steady clock ends a lock or a back-off, unless its command is not committed yet.
std::int64_t wall_end_of(const Window::Range& range, const Now& now) {
  if (range.until_ms != kNoDeadline) return now.wall_ms + (range.until_ms - now.steady_ms);
  return now.wall_ms + range.lock_ms;
}

void set_wait_for_time(Standing& standing, Wait wait, std::int64_t due_ms) {
  standing.state = JobState::kWaiting;
  standing.why = why_of(wait, due_ms);
  if (standing.why != Why::kBatch) standing.due_ms = due_ms;
}

// `row_key` and `page_level` are for a parked job.
KeyWait key_wait_of(const JobView& view, Offset job, KeyHash row_key,
                    Priority page_priority = Priority::kNormal) {
  if (view.key_waits == KeyWaits::kNone || view.index == nullptr) return {};
  return view.key_waits == KeyWaits::kAll
             ? KeyWait{KeyWait::kOrder}
             : view.index->key_wait(job, key_queue_of(row_key, view.index->order().obeyed(page_priority)));
}

void set_wait_for_key(Standing& standing, const KeyWait& wait, const Now& now) {
  if (wait.reason == KeyWait::kNone) return;
  standing.state = JobState::kWaiting;
  standing.why = wait.reason == KeyWait::kOrder ? Why::kKey : Why::kKeyLimit;
  if (wait.left_ms >= 0) standing.due_ms = now.wall_ms + wait.left_ms;
}

// Whether all jobs of the page surely wait, or whether any may.
bool waits_in_page(const JobView& view, const Page& page, bool means_all) {
  const PageSummary& all = page.summary;
  if (page.wait == Wait::kReady) return false;
  if (page.wait == Wait::kKey)
    return view.key_waits == KeyWaits::kSome && all.has_other_keys
               ? !means_all
               : key_wait_of(view, all.main_offset, all.main_key, page.priority).reason != KeyWait::kNone;
  const Row row{.offset = all.lowest,
                .due_ms = means_all ? all.first_due_ms : all.last_due_ms,
                .left_ms = means_all ? all.least_left_ms : all.most_left_ms};
  return left_ms_of(row, page, view.now) >= 0;
}

// The lowest offsets that it has got.
class LowestOffsets {
 public:
  LowestOffsets(OffsetSet::Run among, std::size_t count)
      : from_(among.first), end_(among.last + 1), count_(count) {}

  Offset last_wanted() const {
    return (offsets_.size() < count_ || offsets_.empty() ? end_ : *offsets_.rbegin()) - 1;
  }
  bool wants(Offset offset) const { return offset <= last_wanted(); }
  void add(Offset first, Offset last) {
    for (Offset at = std::max(first, from_); at <= last && wants(at); ++at) {
      offsets_.insert(at);
      if (offsets_.size() > count_) offsets_.erase(std::prev(offsets_.end()));
    }
  }
  void add_ranges(const Window& window, State state, Offset from) {
    if (window.ranges_in(state) == 0) return;
    for (auto at = window.find(std::max(from, window.start()));
         at != window.ranges().end() && wants(at->first); ++at)
      if (at->second.state == state && !at->second.has_result())
        add(std::max(at->first, from), at->second.last);
  }
  void add_available(const Window& window, Offset from) {
    from = std::max(from, from_);
    add_ranges(window, State::kAvailable, from);
    add(std::max(window.end(), from), kOffsetMax);
  }
  std::vector<Offset> all() const { return {offsets_.begin(), offsets_.end()}; }

 private:
  const Offset from_;
  const Offset end_;
  const std::size_t count_;
  std::set<Offset> offsets_;
};

// Adds those of the index's jobs with a delay, or behind their key, that are in this state.
void add_held_up(const JobView& view, JobState state, bool behind_key, Offset from, LowestOffsets& found) {
  for (Offset at = view.index->next_waiting(behind_key, from, found.last_wanted()); found.wants(at);
       at = view.index->next_waiting(behind_key, at + 1, found.last_wanted()))
    if (standing_of(view, at).state == state) found.add(at, at);
}

void add_ready(const JobView& view, Offset from, LowestOffsets& found) {
  if (view.index == nullptr) return found.add_available(view.window, from);
  for (Offset at = view.index->next_to_go(from); found.wants(at); at = view.index->next_to_go(at + 1))
    if (standing_of(view, at).state == JobState::kReady) found.add(at, at);
  if (view.key_waits != KeyWaits::kAll) add_held_up(view, JobState::kReady, true, from, found);
  found.add_available(view.window, view.index->end());
}

void add_waiting(const JobView& view, Offset from, LowestOffsets& found) {
  found.add_ranges(view.window, State::kBackingOff, from);
  if (view.stable_end < view.end) found.add_available(view.window, view.stable_end);
  if (view.index == nullptr) return;
  add_held_up(view, JobState::kWaiting, false, from, found);
  if (view.key_waits != KeyWaits::kNone) add_held_up(view, JobState::kWaiting, true, from, found);
}

// Halving passes millions of parked jobs in a few steps.
void add_finished(const JobView& view, Offset first, Offset last, std::size_t count,
                  std::vector<Offset>& found) {
  std::vector<OffsetSet::Run> open{{first, last}};
  while (!open.empty() && found.size() < count) {
    const OffsetSet::Run run = open.back();
    open.pop_back();
    const std::int64_t parked = view.window.parked().offsets().count_in(run.first, run.last);
    if (parked > run.last - run.first) continue;
    if (parked > 0) {
      const Offset middle = run.first + (run.last - run.first) / 2;
      open.push_back({run.first, middle});
      open.push_back({middle + 1, run.last});
      continue;
    }
    for (Offset at = run.last; at >= run.first && found.size() < count; at = at - 1) {
      const auto ending = view.notes.ending_of(at);
      if (ending && ending->end == JobNotes::End::kDead)
        at = ending->first;
      else
        found.push_back(at);
    }
  }
}

}  // namespace

Standing standing_of(const JobView& view, Offset job) {
  const Part part = view.window.part_from(job);
  Standing standing{.deliveries = part.deliveries, .error = std::string(view.notes.error_of(job))};
  if (part.state == State::kFinished) {
    const auto ending = view.notes.ending_of(job);
    standing.state = ending && ending->end == JobNotes::End::kDead ? JobState::kDead : JobState::kFinished;
    standing.deliveries = ending ? ending->deliveries : std::int16_t{-1};
    if (ending && standing.state == JobState::kFinished) standing.end = ending->end;
    standing.has_dropped_result = standing.end == JobNotes::End::kResultDropped;
    if (standing.has_dropped_result) standing.end = JobNotes::End::kAccepted;
  } else if (part.state == State::kAcquired) {
    const Window::Range& range = view.window.find(job)->second;
    standing.state = JobState::kLocked;
    const Holder& holder = *range.holder;
    standing.worker = holder.taker.worker_name(holder.member);
    standing.lock_ends_ms = wall_end_of(range, view.now);
  } else if (part.has_result()) {
    standing = {.state = JobState::kFinished, .deliveries = part.deliveries, .end = JobNotes::End::kAccepted};
  } else if (part.is_dead()) {
    standing.state = JobState::kDead;
    const std::string_view reason = split_reason(view.window.find(job)->second.reason()).reason;
    if (!reason.empty()) standing.error = reason;
  } else if (part.state == State::kBackingOff) {
    const Window::Range& range = view.window.find(job)->second;
    set_wait_for_time(standing, Wait::kBackOff,
                      range.ends_ms != 0 ? range.ends_ms : wall_end_of(range, view.now));
  } else if (job >= view.stable_end) {
    standing.state = JobState::kWaiting;
    standing.why = Why::kTransaction;
  } else if (view.index != nullptr) {
    const JobIndex::Waiting waiting = view.index->waiting_of(job);
    if (is_timed(waiting.wait)) set_wait_for_time(standing, waiting.wait, waiting.due_ms);
    if (waiting.wait == Wait::kKey) set_wait_for_key(standing, key_wait_of(view, job, 0), view.now);
  }
  return standing;
}

Standing standing_of(const JobView& view, const Page& page, const Row& row) {
  Standing standing{.deliveries = row.deliveries, .error = std::string(view.notes.error_of(row.offset))};
  if (is_timed(page.wait) && left_ms_of(row, page, view.now) >= 0)
    set_wait_for_time(standing, page.wait, row.due_ms);
  if (page.wait == Wait::kKey)
    set_wait_for_key(standing, key_wait_of(view, row.offset, row.key, page.priority), view.now);
  return standing;
}

bool may_have(const JobView& view, const Page& page, JobState state) {
  if (state == JobState::kWaiting) return waits_in_page(view, page, false);
  return state == JobState::kReady && !waits_in_page(view, page, true);
}

bool has_only(const JobView& view, const Page& page, JobState state) {
  if (state == JobState::kWaiting) return waits_in_page(view, page, true);
  return state == JobState::kReady && !waits_in_page(view, page, false);
}

std::vector<Offset> first_in_memory(const JobView& view, JobState state, Offset from, Offset below,
                                    std::size_t count) {
  from = std::max(from, view.start);
  LowestOffsets found({from, std::min(below, state == JobState::kReady ? view.stable_end : view.end) - 1},
                      count);
  const auto add_range = [&](Offset first) { found.add(first, view.window.ranges().at(first).last); };
  if (state == JobState::kReady) add_ready(view, from, found);
  if (state == JobState::kWaiting) add_waiting(view, from, found);
  if (state == JobState::kDead) found.add_ranges(view.window, State::kArchiving, from);
  if (state == JobState::kLocked)
    for (const auto& [member, held] : view.window.held())
      for (auto at = held.ranges.begin(); at != held.ranges.end() && found.wants(*at); ++at) add_range(*at);
  return found.all();
}

std::vector<Offset> last_finished(const JobView& view, Offset below, std::size_t count) {
  std::vector<Offset> found;
  const Window& window = view.window;
  below = std::min(below, view.end);
  const auto add = [&](Offset first, Offset last) {
    first = std::max(first, view.start);
    last = std::min(last, below - 1);
    if (first <= last) add_finished(view, first, last, count, found);
  };
  if (window.finished_records() + window.result_records() > 0)
    for (auto at = std::make_reverse_iterator(window.ranges().lower_bound(below));
         at != window.ranges().rend() && found.size() < count; ++at)
      if (at->second.state == State::kFinished || at->second.has_result()) add(at->first, at->second.last);
  add(view.start, window.start() - 1);
  return found;
}

Offset next_unfinished(const Window& window, Offset from) {
  from = std::max(from, window.start());
  return std::min(window.next_in_memory(from), window.parked().offsets().next(from).value_or(kOffsetMax));
}

}  // namespace kontiki::share
