// JobIndex: which unfinished records of one share group may be handed out now. The window says what has become of each
// record; the index adds what stands in the records: keys, due times and ends of life. It covers the offsets from the
// window's start to end() that are not parked. Records without any of these cost no memory. See docs/design/queues.md.
//
// Pure; part of Leader, and made anew from the log by each leader. Each function takes the leader's window of the group.
#pragma once

#include "share/backlog.h"
#include "share/change.h"
#include "share/index/job_order.h"
#include "share/index/key_queues.h"
#include "share/index/ready_by_priority.h"
#include "share/offset_set.h"
#include "share/window.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::share {

// Times are ms, each by its own clock: see JobIndex::advance().
struct Job {
  std::optional<std::string_view> key = {};  // none: the job is in no order
  std::int64_t due_ms = 0;                   // steady
  std::int64_t expires_ms = kNoDeadline;     // since 1970; its last moment
  std::int64_t due_at_ms = 0;                // since 1970
  bool has_long_delay = false;               // see Wait::kLongDelay; `due_ms` does not count then
  std::uint32_t id = 0;                      // as in a Row
  Priority priority = Priority::kNormal;
};

// One moment by three clocks.
struct Now {
  std::int64_t steady_ms = 0;
  std::int64_t due_ms = 0;   // since 1970; it may be behind, and is never ahead
  std::int64_t wall_ms = 0;  // since 1970; for times that are written down
};

class JobIndex {
 public:
  using Timers = std::set<std::pair<std::int64_t, Offset>>;

  explicit JobIndex(Offset start, JobOrder order = {})
      : order_(std::move(order)),
        end_(start),
        plain_from_(start),
        by_priority_(order_.has_priorities ? std::make_unique<ReadyByPriority>() : nullptr) {}
  JobIndex(const JobIndex&) = delete;  // entries point to each other
  JobIndex& operator=(const JobIndex&) = delete;

  // ---- the log, in its order ----
  Offset end() const { return end_; }
  // Offsets between end() and `offset` hold no job.
  void add(const Window& window, Offset offset, const Job& job);
  // Up to `last`, each offset holds a job without a key or a time.
  void add_plain(const Window& window, Offset last);
  // Likewise, as far as anybody can tell.
  void add_unreadable(const Window& window, Offset last);
  // Up to `last`, no offset holds a job for this group.
  void add_none(const Window& window, Offset last);
  // Many plain jobs in a row that no worker has got yet, and that the window does not know to be plain.
  std::optional<PlainRun> take_plain_run(const Window& window);

  // ---- changes ----
  void apply(const Window& window, const Change& change);  // the window has the change already
  // Before the change that gives these jobs back: they go only after the fresh jobs that are there now.
  void put_behind(const std::vector<Part>& parts);
  // Jobs that are due before the steady time become ready, and those that end before the time since 1970 expire.
  void advance(const Window& window, std::int64_t due_now_ms, std::int64_t expiry_now_ms);
  std::int64_t next_due_ms() const { return due_.empty() ? kNoDeadline : due_.begin()->first; }
  std::int64_t next_expiry_ms() const { return expiries_.empty() ? kNoDeadline : expiries_.begin()->first; }
  // The jobs with a long delay, by their due time since 1970. In an ordered group each waits until a change ranks it.
  const Timers& long_delays() const { return long_delays_; }
  // Whether a job has become ready by time or by the end of an earlier one since the last call, and any is still ready.
  bool take_news() { return std::exchange(has_news_, false) && ready() > 0; }

  // ---- for an acquisition ----
  // Ready jobs that were never delivered, and those that were, even if they were given back.
  const OffsetSet& fresh() const { return fresh_; }
  const OffsetSet& again() const { return again_; }
  std::int64_t ready() const { return fresh_.count() + again_.count(); }
  Offset first_ready(Offset from) const;  // kOffsetMax: none
  // The last acquisition had no fresh job.
  bool is_turn_of_fresh() const { return is_turn_of_fresh_; }
  Offset again_from() const { return again_from_; }  // behind the job that was last delivered again
  // An old job that an acquisition has left out for earlier jobs of other keys. Old jobs take turns in this.
  std::optional<Offset> overdue() const;
  // The next job of this job's key, if nothing but its key keeps it from being ready. In an ordered group that needs
  // `several_of_a_key`.
  std::optional<Offset> follower(Offset offset, bool several_of_a_key = true) const;

  // ---- priorities (job_index_priorities.cc) ----
  const ReadyByPriority& by_priority() const { return *by_priority_; }  // only with JobOrder::has_priorities
  Priority priority_at(Offset offset) const;

  // ---- keys (job_index_keys.cc) ----
  const JobOrder& order() const { return order_; }
  const KeyQueues& key_queues() const { return key_queues_; }
  KeyQueues& key_queues() { return key_queues_; }
  bool keeps_order(KeyHash key) const { return order_.keeps_order(key); }
  std::optional<KeyHash> key_at(Offset offset) const;  // 0: it has none. None: the index does not know yet
  // How many jobs of each key these are, without those that have none.
  std::map<KeyHash, std::int64_t> keys_in(const std::vector<Part>& parts) const;
  // In an ordered group, a job that was parked without its key may come before any other. No job may go meanwhile.
  bool awaits_keys() const;
  // Jobs that came back from a page without their key. They are not ready until identify() has it from the log.
  const std::set<Offset>& unread() const { return unread_; }
  void identify(const Window& window, Offset offset, std::optional<std::string_view> key);
  KeyWait key_wait(Offset offset, KeyHash row_key_queue = 0) const;  // `row_key_queue` is for a parked job
  // An answer had no room for these of Turns::firsts. The next one has only those.
  void pass_over(const std::vector<Offset>& firsts);

  // ---- to be finished without a delivery ----
  const OffsetSet& expired() const { return expired_; }
  // Offsets without a job. Only those beside a job that was handed out are here, since the others would split a range.
  const OffsetSet& passable() const { return passable_; }
  // Makes some of the others passable, if there are more than so many runs of them.
  void pass_beyond(std::size_t runs_max);

  // ---- for a Pager (job_index_parking.cc) ----
  // The entries and ranges that jobs with this reason take in memory.
  std::size_t load(const Window& window, Wait wait) const;
  // The largest number of entries or runs of one sort.
  std::size_t largest_load() const;
  // Up to `count` of the jobs with this reason that are best parked, in no order. None is due within `soon_ms`.
  // All have the same priority.
  std::vector<Row> choose(const Window& window, Wait wait, std::size_t count, const Now& now,
                          std::int64_t soon_ms) const;
  // Before the change that brings the job back. `until_ms` is the steady end of its wait; 0: it is due.
  void unpark(const Window& window, const Row& row, const Page& page, std::int64_t until_ms);
  // With key queues it comes before the change, which settles the key.
  void parked_key_changed(const Window& window, KeyHash key);

  // ---- single jobs (job_index_standing.cc) ----
  struct Waiting {
    Wait wait = Wait::kReady;  // also of a job without an entry, and of one that is locked
    std::int64_t due_ms = 0;   // since 1970, of a delay
  };
  Waiting waiting_of(Offset offset) const;
  // These two give kOffsetMax for none. The first job that is ready, or that was given back and may be.
  Offset next_to_go(Offset from) const;
  // The first job from `first` to `last` that waits with Wait::kKey, or else for a delay.
  Offset next_waiting(bool behind_key, Offset first, Offset last) const;

  // ---- counts ----
  // Its memory grows with this number. The reader bounds it.
  std::size_t size() const;
  std::size_t delayed() const { return due_.size(); }
  void for_each_delayed(const std::function<void(const Row&)>& visit) const;  // without `left_ms`
  // The first unfinished job that is not parked, and has no long delay or one without a key beyond that steady time.
  Offset first_before(const Window& window, std::int64_t steady_ms) const;
  // Of the offsets below end(); it looks at every key. `parked`: rows of some keys.
  Backlog backlog(const std::map<KeyHash, KeyRows>& parked = {}) const;

  // Names the first invariant that does not hold; empty if all do. See invariants.cc.
  std::string broken_invariant(const Window& window) const;

 private:
  using Entry = IndexedJob;
  using Node = JobNode;
  struct GivenBack {
    OffsetSet::Run jobs;
    Offset behind;  // the index's end at that time
  };

  std::string broken_in_sets(const Window& window) const;
  std::string broken_in_entries(const Window& window) const;
  std::string broken_in_priorities() const;
  // Sorts these offsets into the sets anew.
  void refresh(const Window& window, Offset first, Offset last);
  void sort_in(const Window& window, Node& node);
  void sort_in(const Window& window, Node& node, const Part& part);
  void mark(const Window& window, Node& node) { mark(node, window.part_from(node.first)); }
  void mark(Node& node, const Part& part);  // sets its wait, and whether it is ready
  void set_wait(Entry& entry, std::optional<Wait> wait);
  bool is_in_turn(const Entry& entry) const { return KeyQueues::is_in_turn(entry, end_); }
  Node& insert(const Window& window, Offset offset, const Entry& entry);
  void remove(const Window& window, Node& node, bool is_finished);
  void link(const Window& window, Node& node);
  void move_in_order(const Window& window, Node& node, Rank rank);
  void unlink(Node& node);
  KeyHash hash_of(std::optional<std::string_view> key) const;
  void end_wait(const Window& window, Node& node);
  void make_passable(Offset offset);
  void end_plain_run(Offset next);  // the next one begins there
  void watch_old_job(Offset first_acquired);
  void release_given_back(const Window& window);
  std::size_t entries_that(Wait wait) const { return waits_.at(static_cast<std::size_t>(wait)); }
  Row row_of(const Window& window, Offset offset) const;
  std::vector<Offset> choose_ready(std::size_t count) const;
  std::vector<Offset> choose_behind(std::size_t count) const;
  void follow_state(const Window& window, Node& node, State state);
  // Each change of jobs ends with this call.
  void settle_keys(const Window& window);
  std::vector<Row> choose_of_any_priority(const Window& window, Wait wait, std::size_t count, const Now& now,
                                          std::int64_t soon_ms) const;

  const JobOrder order_;
  Offset end_;
  IndexedJobs entries_;  // unfinished jobs with a place in an order, a ttl or a due time ahead
  KeyQueues key_queues_{order_};
  Timers due_;
  Timers long_delays_;
  Timers expiries_;
  Timers beyond_end_;  // jobs by the place of their rank, while that lies beyond end_
  std::int64_t due_now_ms_ = 1;

  // Invariant: no offset is in two of these.
  OffsetSet fresh_;
  OffsetSet again_;
  OffsetSet expired_;
  OffsetSet passable_;
  OffsetSet none_;  // without a job, and not passable yet

  OffsetSet returned_;   // jobs that were given back, and that nobody has got since
  OffsetSet held_back_;  // those of them that are not ready yet
  // The same, oldest first; each is bounded by kGivenBackMax.
  std::map<Priority, std::deque<GivenBack>> given_back_;
  Offset plain_from_;                           // all jobs from here to end_ are plain
  std::vector<OffsetSet::Run> plain_runs_;      // earlier long ones
  std::array<std::size_t, kWaits> waits_ = {};  // Derived: entries by their `wait`.
  Offset again_from_{0};
  Offset watched_ = kNoOffset;  // the old job that may become overdue
  bool is_watched_overdue_ = false;
  bool has_awaited_keys_ = false;
  bool is_turn_of_fresh_ = false;
  bool has_news_ = false;
  std::set<Offset> unread_;  // the Pager brings no more while there are many

  // Null without priorities. Invariant: it has the jobs of fresh_ and again_ that have an entry.
  const std::unique_ptr<ReadyByPriority> by_priority_;
};

}  // namespace kontiki::share
