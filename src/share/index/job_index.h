// JobIndex: which unfinished records of one share group may be handed out now. The window says what has become of each
// record; the index adds what stands in the records: keys, due times and ends of life. It covers the offsets from the
// window's start to end() that are not parked. Records without any of these cost no memory. See docs/design/job-index.md.
//
// Pure; part of Leader, and made anew from the log by each leader. Each function takes the leader's window of the group.
#pragma once

#include "share/backlog.h"
#include "share/change.h"
#include "share/index/job_order.h"
#include "share/index/ready_by_priority.h"
#include "share/offset_set.h"
#include "share/window.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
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

// Why a job with Wait::kKey does not go.
struct KeyWait {
  enum Reason : std::uint8_t { kNone, kOrder, kConcurrency, kRate };  // kNone: it waits only for a worker
  Reason reason = kNone;
  std::int64_t left_ms = -1;  // kRate: it waits so long at least
};

// The jobs of one answer in a fair group, in the order of their turns.
struct Turns {
  std::vector<Offset> jobs = {};
  std::vector<Offset> firsts = {};  // the first of each key among them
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

  // ---- limits of keys (job_index_lines.cc) ----
  // With priorities a key has a key queue for each priority, and they share its limits. A `hash` may name a key queue.
  const JobOrder& order() const { return order_; }
  bool keeps_order(KeyHash key) const { return order_.is_ordered && key > kKeyless; }
  std::optional<KeyHash> key_at(Offset offset) const;  // 0: it has none. None: the index does not know yet
  // How many jobs of each key these are, without those that have none.
  std::map<KeyHash, std::int64_t> keys_in(const std::vector<Part>& parts) const;
  // How many more jobs of the key may be locked now, and be delivered now. kAnyNumber: no limit.
  std::int64_t locks_left(KeyHash hash) const;
  std::int64_t room_of(KeyHash hash) const { return std::min(locks_left(hash), tokens_left(hash)); }
  // A new index knows the locks of each key only when it has read their jobs. No job may go until then.
  void await_locks(const Window& window);
  bool awaits_locks() const { return locks_end_ != kNoOffset; }
  // In an ordered group, a job that was parked without its key may come before any other. No job may go meanwhile.
  bool awaits_keys() const;
  // Steady; a key gets a token then.
  std::int64_t next_opening_ms() const { return openings_.empty() ? kNoDeadline : openings_.top().first; }
  // Jobs that came back from a page without their key. They are not ready until identify() has it from the log.
  const std::set<Offset>& unread() const { return unread_; }
  void identify(const Window& window, Offset offset, std::optional<std::string_view> key);
  KeyWait key_wait(Offset offset, KeyHash row_key_queue = 0) const;  // `row_key_queue` is for a parked job

  // ---- fairness (job_index_turns.cc) ----
  // Up to `count` jobs from `from` to before `end`. The keys give one each, round after round.
  Turns choose_turns(std::int64_t count, Offset from, Offset end, bool several_of_a_key,
                     Priority priority) const;
  // An answer had no room for these of Turns::firsts. The next one has only those.
  void pass_over(const std::vector<Offset>& firsts);
  // The keys in memory have had so many turns that a page of ready jobs comes next.
  bool is_turn_of_page() const { return std::cmp_greater_equal(served_since_page_, jobs_in_memory_ / 2); }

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
  // Keys whose next job may be a parked one.
  bool has_freed_keys() const { return !freed_keys_.empty(); }
  const std::vector<KeyHash>& freed_keys() const { return freed_keys_; }
  std::vector<KeyHash> take_freed_keys() { return std::exchange(freed_keys_, {}); }
  bool has_job_before(KeyHash key, Rank rank) const;
  std::size_t keys() const { return keys_.size(); }
  // With key queues. Each key keeps a share of the budget in memory.
  void set_budget(std::size_t jobs) { jobs_in_memory_ = jobs; }
  // Whether the key needs its parked jobs now, which begin at this rank. If not, it is freed again when it does.
  bool wants_parked(KeyHash hash, Rank first);
  std::size_t rows_wanted(KeyHash hash, Rank first, bool is_freed);  // of a page that is being read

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
  struct KeyRows {
    std::int64_t count = 0;
    Offset offset = kNoOffset;  // of one of them
  };
  Backlog backlog(const std::map<KeyHash, KeyRows>& parked = {}) const;
  // With key queues: takes the jobs that their keys' limits allow out of `blocked`. The rows are those of Wait::kKey.
  void count_key_queues(const std::map<KeyHash, KeyRows>& parked, std::int64_t parked_rows,
                        Backlog& backlog) const;

  // Names the first invariant that does not hold; empty if all do. See invariants.cc.
  std::string broken_invariant(const Window& window) const;

 private:
  struct Entry;
  using Node = std::pair<const Offset, Entry>;
  struct Key {
    Node* first = nullptr;
    Node* last = nullptr;
    Node* newest = nullptr;  // that was linked; jobs come back from a page in their order
    std::int64_t jobs = 0;
    std::optional<Rank> parked_from = {};
    std::string text = {};  // its first bytes, once it has had two jobs

    // With key queues.
    KeyHash hash = 0;          // the name of the key queue
    std::int64_t in_turn = 0;  // of its jobs, those before `parked_from`
    std::int64_t locked = 0;
    std::int64_t opens_ms = 0;                            // its time in openings_; 0: none
    std::optional<std::list<Key*>::iterator> place = {};  // in turns_
    std::int64_t turn = 0;                                // rises along turns_
    bool is_passed_over = false;
    // Since the last settle_keys().
    bool is_touched = false;
    bool has_moved = false;  // a job was locked, or has ended
    std::int32_t served = 0;
  };
  struct Entry {
    KeyHash key = 0;
    Key* chain = nullptr;    // null: the job is in no order
    Node* before = nullptr;  // unfinished jobs of the key that are not parked, by rank
    Node* after = nullptr;
    Rank rank = {};
    std::int64_t due_ms = 0;  // steady; 0 once it is due
    std::int64_t due_at_ms = 0;
    std::int64_t expires_ms = kNoDeadline;
    std::uint32_t id = 0;
    Priority priority = Priority::kNormal;
    bool has_long_delay = false;  // and no rank yet
    bool has_expired = false;
    bool is_locked = false;         // as its key counts it
    bool is_unread = false;         // it is in unread_
    bool has_waited = false;        // on a page of ready jobs
    bool is_shortcut = false;       // it is in shortcuts_
    std::optional<Wait> wait = {};  // none: it is locked, expired or given up

    KeyHash key_queue() const { return key_queue_of(key, priority); }
  };
  struct GivenBack {
    OffsetSet::Run jobs;
    Offset behind;  // the index's end at that time
  };

  std::string broken_in_sets(const Window& window) const;
  std::string broken_in_entries(const Window& window) const;
  std::string broken_in_keys() const;
  std::string broken_in_priorities() const;
  // Sorts these offsets into the sets anew.
  void refresh(const Window& window, Offset first, Offset last);
  void sort_in(const Window& window, Node& node);
  void mark(const Window& window, Node& node);  // sets its wait, and whether it is ready
  void set_wait(Entry& entry, std::optional<Wait> wait);
  bool is_in_turn(const Entry& entry) const;  // no parked or unread job of its key comes before it
  Node& insert(const Window& window, Offset offset, const Entry& entry);
  void remove(const Window& window, Node& node, bool is_finished);
  void link(const Window& window, Node& node);
  void move_in_order(const Window& window, Node& node, Rank rank);
  void unlink(Node& node);
  KeyHash hash_of(std::optional<std::string_view> key) const;
  const Node* next_in_key_queue(const Node& node, bool several_of_a_key) const;
  void end_wait(const Window& window, Node& node);
  void make_passable(Offset offset);
  void end_plain_run(Offset next);  // the next one begins there
  void watch_old_job(Offset first_acquired);
  void release_given_back(const Window& window);
  std::size_t entries_that(Wait wait) const { return waits_.at(static_cast<std::size_t>(wait)); }
  Row row_of(const Window& window, Offset offset) const;
  std::vector<Offset> choose_ready(std::size_t count) const;
  std::vector<Offset> choose_behind(std::size_t count) const;
  Key& key_of(KeyHash hash);  // it is made if need be
  // With key queues, each change of jobs touches their keys, and settle_keys() ends the change.
  void touch(Key& key);
  void settle_keys(const Window& window);
  void follow_state(const Window& window, Node& node, State state);
  void count_lock(Entry& entry, bool is_locked);
  void step_back(const Window& window, Node& node);
  std::int64_t tokens_left(KeyHash hash) const;
  void await_token(KeyHash hash, Key* key);
  void open_keys(const Window& window);
  std::int64_t share_of_key() const;
  std::vector<Offset> choose_from_lines(std::size_t count) const;
  void place_in_turns(Key& key, bool is_ready);
  std::vector<Offset> choose_last_turns(std::size_t count, Priority priority) const;
  std::vector<Row> choose_of_any_priority(const Window& window, Wait wait, std::size_t count, const Now& now,
                                          std::int64_t soon_ms) const;
  void touch_other_lines(const Entry& entry);

  const JobOrder order_;
  Offset end_;
  std::map<Offset, Entry> entries_;  // unfinished jobs with a place in an order, a ttl or a due time ahead
  std::unordered_map<KeyHash, Key> keys_;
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
  std::vector<KeyHash> freed_keys_;             // the Pager takes them soon
  std::array<std::size_t, kWaits> waits_ = {};  // Derived: entries by their `wait`.
  Offset again_from_{0};
  Offset watched_ = kNoOffset;  // the old job that may become overdue
  bool is_watched_overdue_ = false;
  bool has_awaited_keys_ = false;
  bool is_turn_of_fresh_ = false;
  bool has_news_ = false;
  // Jobs that link() has reached by a long walk, and whose rank is their offset. The next walks begin at them.
  std::map<std::pair<KeyHash, Offset>, Node*> shortcuts_;

  // With key queues.
  using Opening = std::pair<std::int64_t, KeyHash>;
  std::priority_queue<Opening, std::vector<Opening>, std::greater<>> openings_;  // keys that lack a token
  std::vector<Key*> touched_;
  std::set<Offset> unread_;  // the Pager brings no more while there are many
  // Invariant: in a fair group, the key queues of each priority whose first job is ready.
  std::array<std::list<Key*>, kPriorities.size()> turns_;
  std::int64_t last_turn_ = 0;
  std::int64_t served_since_page_ = 0;
  std::size_t jobs_in_memory_ = 16'384;
  Offset locks_end_ = kNoOffset;

  // Null without priorities. Invariant: it has the jobs of fresh_ and again_ that have an entry.
  const std::unique_ptr<ReadyByPriority> by_priority_;
};

}  // namespace kontiki::share
