// KeyQueues: the jobs of each key of one share group, in their order. Only the first job of a key queue may be ready, and
// only while its key's limits allow a delivery. In a fair group the key queues take turns. See docs/design/queues.md.
//
// It owns the key queues, their counts of locks, their waits for tokens, their turns, and the list of keys that want
// their parked jobs back. The jobs themselves belong to the JobIndex, of which it is a part. Pure.
//
// With priorities a key has one key queue for each priority, and these share its limits. A `hash` may name any of them.
#pragma once

#include "share/backlog.h"
#include "share/index/indexed_job.h"
#include "share/index/job_order.h"
#include "share/window.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <queue>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::share {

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

// The parked rows of one key.
struct KeyRows {
  std::int64_t count = 0;
  // One of the rows has this offset.
  Offset offset = kNoOffset;
};

class KeyQueues {
 public:
  // `order` must outlive this.
  explicit KeyQueues(const JobOrder& order) : order_(order) {}
  KeyQueues(const KeyQueues&) = delete;
  KeyQueues& operator=(const KeyQueues&) = delete;

  const std::unordered_map<KeyHash, KeyQueue>& all() const { return queues_; }

  // ---- changes by the JobIndex (key_queues.cc) ----
  // The job goes behind those with the same rank.
  void link(JobNode& node);
  void unlink(JobNode& node);
  // The index has dropped a job that stood in this queue.
  void removed(KeyQueue& queue, bool is_finished);
  void count_lock(IndexedJob& job, bool is_locked);
  // A job that has failed without a back-off lets the first fresh job of its key pass. The index ends at `end`.
  void step_back(const Window& window, JobNode& node, Offset end);
  // Gives a job its rank at the end of a back-off. It lets those that have come back before pass, and one more job. So
  // such jobs take turns with the fresh ones. link() must follow.
  void take_turn(JobNode& node, Offset end);
  // Marks a queue as changed. The index then decides whether its first job is ready, and clears the mark with settle().
  void touch(KeyQueue& queue);
  const std::vector<KeyQueue*>& touched() const { return touched_; }
  void settle();
  // Tokens are counted for this steady time.
  void set_time(std::int64_t now_ms) { now_ms_ = now_ms; }
  // Touches the queues whose keys have got a token.
  void open();

  // ---- order ----
  // No parked or unread job of its key comes before this one.
  static bool is_in_turn(const IndexedJob& job, Offset end);
  // Returns the job behind this one, if nothing but its key keeps it from being ready.
  const JobNode* next_of(const JobNode& node, bool several_of_a_key, Offset end) const;
  bool has_job_before(KeyHash hash, Rank rank) const;

  // ---- limits ----
  // So many more jobs of the key may be locked now, and be delivered now. kAnyNumber is no limit.
  std::int64_t locks_left(KeyHash hash) const;
  std::int64_t room_of(KeyHash hash) const { return std::min(locks_left(hash), tokens_left(hash)); }
  // A new index knows the locks of each key only when it has read their jobs. No job may go until then.
  void await_locks(const Window& window);
  bool awaits_locks() const { return locks_end_ != kNoOffset; }
  // Returns true if the wait for the locks ends now.
  bool end_wait_for_locks(const Window& window, Offset end);
  // A key gets a token at this steady time.
  std::int64_t next_opening_ms() const { return openings_.empty() ? kNoDeadline : openings_.top().first; }
  // `job` is null if the job at this offset is parked.
  KeyWait wait_of(Offset offset, const IndexedJob* job, KeyHash hash, Offset end) const;
  // Takes the jobs that their keys' limits allow out of Backlog::blocked. The rows are those of Wait::kKey.
  void count(const std::map<KeyHash, KeyRows>& parked, std::int64_t parked_rows, Backlog& backlog) const;

  // ---- fairness (key_queues_turns.cc) ----
  // Chooses up to `count` jobs from `from` to before `end`. The keys give one each, round after round.
  Turns choose_turns(std::int64_t count, Offset from, Offset end, bool several_of_a_key, Priority priority,
                     Offset index_end) const;
  // The keys in memory have had so many turns that a page of ready jobs comes next.
  bool is_turn_of_page() const { return std::cmp_greater_equal(served_since_page_, jobs_in_memory_ / 2); }
  // A job has come back from a page of ready jobs.
  void page_had_turn();
  // Chooses the first jobs of the keys whose turn comes last, to be parked.
  std::vector<Offset> choose_last_turns(std::size_t count, Priority priority) const;

  // ---- parking (key_queues_parking.cc) ----
  // Each key keeps a share of so many jobs in memory.
  void set_budget(std::size_t jobs) { jobs_in_memory_ = jobs; }
  // The next job of these keys may be a parked one.
  const std::vector<KeyHash>& freed() const { return freed_; }
  std::vector<KeyHash> take_freed() { return std::exchange(freed_, {}); }
  // Looks up where the key's parked jobs begin now. Returns null if the key has no job in memory.
  KeyQueue* parked_changed(KeyHash hash);
  // Returns true if the key needs its parked jobs now, which begin at `first`. If not, freed() lists it when it does.
  bool wants_parked(KeyHash hash, Rank first, Offset end);
  // The key takes so many rows of a page that is being read.
  std::size_t rows_wanted(KeyHash hash, Rank first, bool is_freed, Offset end);
  // Chooses jobs that wait for their keys, to be parked.
  std::vector<Offset> choose_to_park(const IndexedJobs& indexed, std::size_t count) const;

  // Names the first invariant that does not hold. It is empty if all do. See invariants.cc.
  std::string broken_invariant() const;

 private:
  // The queue is made if need be.
  KeyQueue& queue_of(KeyHash hash);
  void touch_other_priorities(const IndexedJob& job);
  std::int64_t tokens_left(KeyHash hash) const;
  void await_token(KeyHash hash, KeyQueue* queue);
  void place_in_turns(KeyQueue& queue, bool is_ready);
  std::int64_t share_of_key() const;

  const JobOrder& order_;
  // Invariant: each queue's list has exactly the jobs that point to it, and only its first job is ready.
  std::unordered_map<KeyHash, KeyQueue> queues_;
  // link() has reached these jobs by a long walk, and their rank is their offset. The next walks begin at them.
  std::map<std::pair<KeyHash, Offset>, JobNode*> shortcuts_;
  std::vector<KeyQueue*> touched_;
  // The Pager takes these soon.
  std::vector<KeyHash> freed_;
  std::int64_t now_ms_ = 1;
  using Opening = std::pair<std::int64_t, KeyHash>;
  std::priority_queue<Opening, std::vector<Opening>, std::greater<>> openings_;
  Offset locks_end_ = kNoOffset;
  // Invariant: in a fair group, these are the queues of each priority whose first job is ready.
  std::array<std::list<KeyQueue*>, kPriorities.size()> turns_;
  std::int64_t last_turn_ = 0;
  std::int64_t served_since_page_ = 0;
  std::size_t jobs_in_memory_ = 16'384;
};

}  // namespace kontiki::share
