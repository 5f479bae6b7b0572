// Pager: keeps the jobs of one share group in memory within a budget. It parks the others in pages of the log, and brings
// them back when they are due, when their key is free, or when workers need more. See docs/design/queues.md.
//
// Pure; the leader has one beside the group's index. Its owner reads the pages that it asks for. The Leader knows each
// change that it returns, so the owner must propose that at once, unless it is empty.
#pragma once

#include "share/index/job_index.h"
#include "share/leader.h"
#include "share/parking/parked_keys.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace kontiki::share {

struct PagerBudget {
  std::size_t jobs = 16'384;    // in memory, for each Wait. Twice as many may be ready. At least 4
  std::int64_t ahead_ms = 500;  // a page is read so long before a job of it is due

  std::size_t page_rows() const { return std::clamp<std::size_t>(jobs / 4, 3, kPageRowsMax); }
  // Then the index reads no further records, until jobs are parked.
  bool is_exceeded_by(const JobIndex& index) const { return index.largest_load() > 4 * jobs; }
};

// A job without a key has a long delay ahead of it if it is due after so long.
inline constexpr std::int64_t kNearMs = 60'000;

// The rows of the window's pages that are not due yet, or wait for their key.
struct ParkedCounts {
  std::int64_t backing_off = 0;
  std::int64_t delayed = 0;
  std::int64_t blocked = 0;
  Offset first_near = kOffsetMax;                // as in a Backlog
  std::map<KeyHash, KeyRows> keys = {};          // the main ones of the pages
  std::map<KeyHash, KeyRows> blocked_keys = {};  // their key queues, of the pages that `blocked` counts
};
// `leaders` is the leader's window, which knows when it first saw each page. It may be the same one.
ParkedCounts count_parked(const Window& window, const Window& leaders, const Now& now,
                          bool has_priorities = false);
// The rest of a row's wait. It is negative if the job is due.
std::int64_t left_ms_of(const Row& row, const Page& page, const Now& now);
std::int64_t first_left_ms(const Page& page, const Now& now);  // the least of its rows

// The jobs that go next in a group with priorities.
struct NextJobs {
  std::optional<Priority> priority = {};  // the highest one with a ready job in memory
  Offset end = kOffsetMax;                // an older job than those from here on is parked
  bool must_wait = false;                 // a job that is not in memory may come before all that are
};

class Pager {
 public:
  // What one call works on. The group has a window and an index.
  struct Turn {
    Leader& leader;
    const std::string& group;
    PagerBudget budget;
    Now now;
    const std::set<Offset>& wanted;  // these jobs have to be in memory
    bool parks = true;               // the owner calls park()

    const Window& window() const { return *leader.live().find(group); }
    JobIndex& index() const { return *leader.index(group); }
  };

  Pager(const Window& window, bool is_ordered, bool has_key_queues = false,
        bool has_priorities = false);  // as in the JobOrder
  // Pages have gone behind its back. The owner then makes a new pager and a new index.
  bool is_outdated(const Window& window) const { return needs_keys() && window.parked().drops() != drops_; }
  std::shared_ptr<const ParkedKeys> keys() const { return keys_; }  // for the index
  // The group has a new index. The log's committed records end at `log_end`.
  void begin(const Window& window, Offset log_end);
  // It does not know all parked keys yet. The index must not read the log so long.
  bool is_loading() const { return !unloaded_.empty(); }
  // More jobs may be ready in a moment.
  bool has_more() const { return has_more_; }

  // ---- pager_in.cc ----
  std::optional<Index> next_page(const Turn& turn);  // to be read now; it is committed
  Change visit(const Turn& turn, Index page, std::span<const Row> rows);
  void cannot_read(Index page, const Now& now);
  // When next_page() may have another answer although nothing changes; kNoDeadline: never.
  std::int64_t next_in_ms(const Turn& turn) const;

  // ---- pager_priorities.cc, with priorities ----
  // The log's committed records end at `log_end`.
  NextJobs next_jobs(const Turn& turn, OffsetSet::Run among, Offset log_end);
  // The first parked job that is ready, unless its page is one of back-offs. kOffsetMax: none.
  Offset first_ready(const Window& window, const Now& now) const;

  // ---- pager.cc ----
  Change park(const Turn& turn, Index entry);  // which the change will have in the log
  // In an ordered group, the jobs whose long delay is over take their places, by due time and offset.
  Change rank(const Turn& turn);

 private:
  using DueAt = std::pair<std::int64_t, Offset>;
  // Which rows of a page come back for their times.
  struct Takes {
    bool expired = false;
    std::optional<std::int64_t> within_ms = {};  // those that are due so soon
  };
  struct Needs {
    bool lacks_ready = false;
    bool is_full = false;
    Offset first_ready;
    std::array<bool, kWaits> looks_ahead = {};
  };

  struct HigherKeyQueuesFirst {
    bool operator()(KeyHash a, KeyHash b) const {
      constexpr KeyHash kHighest = key_queue_of(0, Priority::kHighest);
      return (a ^ kHighest) < (b ^ kHighest);
    }
  };

  Priority priority_of(const Page& page) const { return has_priorities_ ? page.priority : Priority::kNormal; }
  PriorityPlace place_of(const Page& page) const { return {priority_of(page), page.summary.lowest}; }
  PriorityPlace first_parked(const Turn& turn);  // the first place at which a ready job is parked
  bool has_freed_key_queue_above(const JobIndex& index, Priority priority) const;
  static bool is_needed_soon(const Turn& turn, PriorityPlace parked);

  bool needs_keys() const { return is_ordered_ || has_key_queues_; }
  bool holds_up_keys(Wait wait) const;    // a row holds up the later jobs of its key
  bool has_keys(const Page& page) const;  // in keys_
  bool is_ranked_later(const Page& page) const { return is_ordered_ && page.wait == Wait::kLongDelay; }
  bool is_ready(const Page& page, const Now& now) const;  // all its jobs are
  bool is_readable(Index index, const Page& page, const Now& now) const;
  void add_keys(Index index, const Page& page, std::span<const Row> rows);
  // The first due time among the pages of long delays, without one of them, and its page.
  static std::pair<DueAt, Index> first_long_delay(const Window& window, Index without = Index(0));

  static Needs needs_of(const Turn& turn);
  bool wants_ready(const Turn& turn, const Needs& needs,
                   PriorityPlace parked) const;  // jobs that begin there
  Takes takes_of(const Turn& turn, const Needs& needs, const Page& page) const;
  std::optional<Index> page_for_key(const Turn& turn, const Needs& needs);
  std::optional<Index> page_without_keys(const Turn& turn);
  std::optional<Index> page_to_sweep(const Turn& turn);
  std::optional<Index> page_by_time(const Turn& turn, const Needs& needs) const;
  std::optional<Index> page_of_ready(const Turn& turn, const Needs& needs);
  std::vector<bool> choose_rows(const Turn& turn, Index index, std::span<const Row> rows);
  void choose_long_delays(const Turn& turn, Index index, std::span<const Row> rows, std::int64_t within_ms,
                          std::vector<bool>& chosen) const;
  void choose_for_keys(const Turn& turn, Index index, std::span<const Row> rows, std::vector<bool>& chosen);

  const bool is_ordered_;
  const bool has_key_queues_;
  const bool has_priorities_;
  const std::uint64_t drops_;
  const std::shared_ptr<ParkedKeys> keys_ = std::make_shared<ParkedKeys>();
  std::vector<Index> unloaded_;  // pages with several keys, or with rows that may lack theirs

  Offset rebuilt_at_;                       // the index then has all jobs that any leader has touched
  Offset caught_up_at_;                     // the index then has all jobs that were there at its beginning
  std::optional<std::uint32_t> scan_from_;  // a new leader looks once for keys that are free; none: it has
  std::set<KeyHash, HigherKeyQueuesFirst>
      freed_;                                 // key queues whose next job may be parked; each step takes some
  std::map<Index, std::int64_t> unreadable_;  // pages, and the steady time of the next try
  std::array<std::int64_t, kWaits> park_again_ms_ = {};  // steady; too few jobs could be parked
  // A sweep circles the pages that may have dead or wanted rows.
  Index swept_{0};
  Index to_sweep_{0};
  bool has_swept_rows_ = false;  // in this circle
  std::int64_t sweep_again_ms_ = 0;
  std::size_t next_wait_ = 0;    // the reasons to park take turns
  std::size_t next_reason_ = 0;  // the reasons to read a page take turns
  bool has_more_ = false;
  std::optional<PriorityPlace> first_parked_;  // Derived; each step with pages forgets it.
};

}  // namespace kontiki::share
