// The invariants of Parked, Window, JobIndex and Leader. They hold between two changes. A check costs about as much as a
// copy of the object, so the release's broker runs none. See docs/develop/invariants.md.

#include "share/index/job_index.h"
#include "share/leader.h"
#include "share/parking/parked.h"
#include "share/window.h"

#include <algorithm>
#include <string>
#include <tuple>

namespace kontiki::share {
namespace {

std::string broken_at(Offset offset, const char* what) {
  return "offset " + std::to_string(offset.value) + " " + what;
}

}  // namespace

std::string Parked::broken_invariant() const {
  std::int64_t rows = 0;
  for (const auto& [index, page] : pages_) {
    std::int64_t live = 0;
    for (std::size_t row = 0; row < page.written; ++row) live += page.is_live(row) ? 1 : 0;
    if (live == 0 || live != page.summary.rows)
      return "the summary of page " + std::to_string(index.value) + " does not count its live rows";
    rows += live;
  }
  if (rows != live_rows_) return "the count of live rows differs from the pages";
  if (rows < offsets_.count()) return "a parked job has no live row";
  return {};
}

std::string Window::broken_invariant() const {
  Window derived(start_);
  const Range* before = nullptr;
  std::int64_t parked_jobs = 0;
  for (const auto& [first, range] : ranges_) {
    if (first != derived.end() || range.last < first) return broken_at(first, "begins a range out of place");
    if (before != nullptr && is_alike(*before, range)) return broken_at(first, "splits a range in two");
    if (range.state == State::kParked || (range.state == State::kAcquired) != (range.holder != nullptr))
      return broken_at(first, "begins a range with a wrong state or member");
    if (range.state == State::kFinished) parked_jobs += parked_.offsets().count_in(first, range.last);
    before = &derived.insert(derived.ranges_.end(), first, range)->second;
  }
  if (part_from(start_).state == State::kFinished) return broken_at(start_, "is the start, and is finished");
  if (parked_jobs != parked_.offsets().count()) return "a parked job lies outside of the finished ranges";
  for (const auto& [job, rank] : ranks_)
    if (next_in_memory(job) != job) return broken_at(job, "has a rank, and is finished or parked");
  if (!plain_.empty() && plain_.runs().begin()->first < start_) return "a plain run lies below the start";

  const auto sums = [](const Window& of) {
    return std::tie(of.available_, of.archiving_, of.deadlines_, of.finished_, of.acquired_, of.backing_off_,
                    of.archiving_records_, of.reason_bytes_, of.ranges_in_, of.known_ends_, of.letter_bytes_,
                    of.results_, of.result_records_, of.result_bytes_);
  };
  if (sums(*this) != sums(derived)) return "the counts of the window differ from its ranges";
  const auto holding = [](const auto& one) {
    return std::tie(one.first, one.second.ranges, one.second.records);
  };
  if (!std::ranges::equal(held_, derived.held_, {}, holding, holding))
    return "the locks of the members differ from the ranges";
  return parked_.broken_invariant();
}

std::string JobIndex::broken_invariant(const Window& window) const {
  if (std::string what = broken_in_sets(window); !what.empty()) return what;
  if (std::string what = broken_in_entries(window); !what.empty()) return what;
  if (std::string what = broken_in_priorities(); !what.empty()) return what;
  return key_queues_.broken_invariant();
}

std::string JobIndex::broken_in_priorities() const {
  if (by_priority_ == nullptr) return {};
  std::int64_t unknown = 0;
  for (const Priority priority : kPriorities) unknown += by_priority_->count(priority);
  for (const auto& [job, entry] : entries_) {
    const bool is_fresh = fresh_.run_of(job).has_value(), is_again = again_.run_of(job).has_value();
    if (is_fresh != by_priority_->fresh(entry.priority).run_of(job).has_value() ||
        is_again != by_priority_->again(entry.priority).run_of(job).has_value())
      return broken_at(job, "is ready in only one of the index and its priority");
    if (entry.chain != nullptr && entry.chain->hash != entry.key_queue())
      return broken_at(job, "stands in the key queue of another priority");
    unknown -= is_fresh || is_again ? 1 : 0;
  }
  return unknown == 0 ? "" : "a priority has a job without an entry";
}

std::string JobIndex::broken_in_sets(const Window& window) const {
  OffsetSet seen;
  for (const OffsetSet* set : {&fresh_, &again_, &expired_, &passable_, &none_})
    for (const auto& [first, last] : set->runs()) {
      if (const auto other = seen.next(first); other && other->first <= last)
        return broken_at(other->first, "is in two sets of the index");
      seen.insert(first, last);
      if (last >= end_) return broken_at(last, "is in a set of the index, and beyond its end");
      for (Offset at = first; at <= last;) {
        const Part part = window.part_from(at);
        if (part.state != State::kAvailable && !(part.state == State::kBackingOff && set == &expired_))
          return broken_at(at, "is in a set of the index, and is not available");
        at = std::min(part.last, last) + 1;
      }
    }
  return {};
}

std::string JobIndex::broken_in_entries(const Window& window) const {
  std::array<std::size_t, kWaits> waits = {};
  for (const auto& [job, entry] : entries_) {
    if (window.next_in_memory(job) != job) return broken_at(job, "has an entry, and is finished or parked");
    if (entry.due_ms != 0 && !due_.contains({entry.due_ms, job}))
      return broken_at(job, "is delayed, and has no timer");
    if (entry.wait) ++waits.at(static_cast<std::size_t>(*entry.wait));
  }
  if (waits != waits_) return "the counts of waiting jobs differ from the entries";
  for (const Timers* timers : {&due_, &long_delays_, &expiries_, &beyond_end_})
    for (const auto& [when, job] : *timers)
      if (!entries_.contains(job)) return broken_at(job, "has a timer and no entry");
  return {};
}

std::string KeyQueues::broken_invariant() const {
  std::size_t ready_keys = 0;
  for (const auto& [hash, key] : queues_) {
    const JobNode* before = nullptr;
    std::int64_t jobs = 0;
    for (const JobNode* node = key.first; node != nullptr; node = node->second.after) {
      const IndexedJob& entry = node->second;
      if (entry.chain != &key || entry.before != before) return broken_at(node->first, "is linked wrongly");
      if (before != nullptr && entry.wait == Wait::kReady)
        return broken_at(node->first, "is ready behind another job of its key");
      before = node;
      ++jobs;
    }
    if (key.last != before || key.jobs != jobs) return "the count of a key differs from its jobs";
    const bool has_turn = order_.is_fair && key.first != nullptr && key.first->second.wait == Wait::kReady;
    if (has_turn != key.place.has_value()) return "the turns are not the keys whose first job is ready";
    ready_keys += has_turn ? 1 : 0;
  }
  for (const std::list<KeyQueue*>& ring : turns_) ready_keys -= ring.size();
  if (ready_keys != 0) return "the turns have an unknown key";
  return {};
}

std::string Leader::broken_invariant() const {
  for (const auto& [group, times] : ready_times_) {
    const Window* known = live_.find(group);
    if (known == nullptr) return "a group without a window has ready times";
    if (std::string fault = times.broken_invariant(*known); !fault.empty()) return fault;
  }
  for (const auto& [group, window] : live_.windows()) {
    std::string what = window.broken_invariant();
    if (const JobIndex* jobs = index(group); jobs != nullptr && what.empty())
      what = jobs->broken_invariant(window);
    if (!what.empty()) return what.append(", in the share group ").append(group);
  }
  return {};
}

}  // namespace kontiki::share
