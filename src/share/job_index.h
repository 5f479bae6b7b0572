// JobIndex: which unfinished records of one share group may be handed out now. The window says what has become of each
// record; the index adds what stands in the records: keys, due times and ends of life. It covers the offsets from the
// window's start to end(). Records without any of these cost no memory. See docs/design/job-index.md.
//
// Pure; part of Leader, and made anew from the log by each leader. Each function takes the leader's window of the group.
#pragma once

#include "share/backlog.h"
#include "share/change.h"
#include "share/offset_set.h"
#include "share/window.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

namespace kontiki::share {

// Times are ms, each by its own clock: see JobIndex::advance().
struct Job {
  std::optional<std::string_view> key = {};  // none: the job is in no order
  std::int64_t due_ms = 0;
  std::int64_t expires_ms = kNoDeadline;  // its last moment
};

class JobIndex {
 public:
  explicit JobIndex(Offset start) : end_(start) {}
  JobIndex(const JobIndex&) = delete;  // entries point to each other
  JobIndex& operator=(const JobIndex&) = delete;

  // ---- the log, in its order ----
  Offset end() const { return end_; }
  // Offsets between end() and `offset` hold no job.
  void add(const Window& window, Offset offset, const Job& job);
  // Up to `last`, each offset holds a job without a key or a time.
  void add_plain(const Window& window, Offset last);
  // Up to `last`, no offset holds a job for this group.
  void add_none(const Window& window, Offset last);

  // ---- changes ----
  void apply(const Window& window, const Change& change);  // the window has the change already
  // Jobs that are due before the first time become ready, and those that end before the second one expire.
  void advance(const Window& window, std::int64_t due_now_ms, std::int64_t expiry_now_ms);
  std::int64_t next_due_ms() const { return due_.empty() ? kNoDeadline : due_.begin()->first; }
  std::int64_t next_expiry_ms() const { return expiries_.empty() ? kNoDeadline : expiries_.begin()->first; }
  // Whether a job has become ready by time or by the end of an earlier one since the last call, and any is still ready.
  bool take_news() { return std::exchange(has_news_, false) && ready() > 0; }

  // ---- for an acquisition ----
  // Ready jobs that were never delivered, and those that were.
  const OffsetSet& fresh() const { return fresh_; }
  const OffsetSet& again() const { return again_; }
  std::int64_t ready() const { return fresh_.count() + again_.count(); }
  // The last acquisition had no fresh job.
  bool is_turn_of_fresh() const { return is_turn_of_fresh_; }
  Offset again_from() const { return again_from_; }  // behind the job that was last delivered again
  // The next job of this job's key, if nothing but its key keeps it from being ready.
  std::optional<Offset> follower(Offset offset) const;

  // ---- to be finished without a delivery ----
  const OffsetSet& expired() const { return expired_; }
  // Offsets without a job. Only those beside a job that was handed out are here, since the others would split a range.
  const OffsetSet& passable() const { return passable_; }

  // ---- counts ----
  // Its memory grows with this number. The reader bounds it.
  std::size_t size() const;
  std::size_t delayed() const { return due_.size(); }
  Backlog backlog() const;  // of the offsets below end(); it looks at every key

 private:
  struct Entry;
  using Node = std::pair<const Offset, Entry>;
  struct Entry {
    std::optional<std::size_t> key = {};  // its hash: a collision only delays
    Node* before = nullptr;               // unfinished jobs of the key
    Node* after = nullptr;
    std::int64_t due_ms = 0;  // 0 once it is due
    std::int64_t expires_ms = kNoDeadline;
    bool has_expired = false;
    bool is_blocked = false;
  };
  struct Key {
    Node* last = nullptr;
    std::int64_t jobs = 0;
    std::string text = {};  // its first bytes, once it has had two jobs
  };
  using Timers = std::set<std::pair<std::int64_t, Offset>>;

  // Sorts these offsets into the sets anew.
  void refresh(const Window& window, Offset first, Offset last);
  void sort_in(const Window& window, Node& node);
  void remove(const Window& window, Node& node);
  void link(Node& node, std::string_view key);
  void make_passable(Offset offset);

  Offset end_;
  std::map<Offset, Entry> entries_;  // unfinished jobs with a key, a ttl or a due time ahead
  std::unordered_map<std::size_t, Key> keys_;
  Timers due_;
  Timers expiries_;
  std::int64_t due_now_ms_ = 1;

  // Invariant: no offset is in two of these.
  OffsetSet fresh_;
  OffsetSet again_;
  OffsetSet expired_;
  OffsetSet passable_;
  OffsetSet none_;  // without a job, and not passable yet

  std::int64_t blocked_ = 0;
  Offset again_from_{0};
  bool is_turn_of_fresh_ = false;
  bool has_news_ = false;
};

}  // namespace kontiki::share
