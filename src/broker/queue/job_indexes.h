// JobIndexes: fills the index of each share group that needs one from the partition's log, and moves its clocks. It
// proposes nothing. See docs/design/queues.md.
//
// Owned by IndexUpkeep. The ShareLog's leader has the indexes themselves. Used only on the partition's shard.
#pragma once

#include "base/slice.h"
#include "broker/log/cursor.h"
#include "broker/queue/group_rates.h"
#include "broker/queue/split_keys.h"
#include "metadata/settings/group_configs.h"
#include "model/record_batch.h"
#include "partition/record_times.h"
#include "share/index/job_index.h"
#include "share/leader.h"
#include "share/parking/pager.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

class JobIndexes {
 public:
  // These bound a group that parks no jobs. Its index has at most so many entries, plus kLookAhead. Jobs behind them wait.
  static constexpr std::size_t kEntriesMax = 120'000;
  // While a job is ready, reading stops at so many entries that are due, or so far ahead of the workers.
  static constexpr std::size_t kLookAhead = 20'000;
  static constexpr std::size_t kLookAheadBytes = 256u << 20;

  // `uncommitted`: the newest batches of the log. `wake_up` is set when a read is pending.
  JobIndexes(ShardContext& shard, PartitionHost& host, share::Leader& leader,
             const std::deque<Slice>& uncommitted, WakeUp& wake_up);
  ~JobIndexes();
  JobIndexes(const JobIndexes&) = delete;
  JobIndexes& operator=(const JobIndexes&) = delete;

  // The group's index at this moment. Null if it has no window, or needs no index with these settings.
  share::JobIndex* current(const std::string& group, const metadata::GroupSettings& settings);
  void forget_ended();
  // The group has a window. Null: the limits have no rate.
  GroupRates::Rates* rates(const std::string& group, const JobLimits& limits);
  void applied(Index entry);

  // All further functions need a group that current() has given an index.
  struct Read {
    std::optional<ReadPlace> pending = {};  // only the disk has the next records
    bool is_cut_short = false;              // by `bytes_max`
    bool is_damaged = false;                // the next records await their repair
  };
  // Reads on until `wanted` jobs are ready.
  Read read(const std::string& group, std::int64_t wanted, std::size_t bytes_max);
  // A job that is set aside leaves the group's window only once it is among the waiting records.
  Offset passable_end(const std::string& group) const;
  // When the next job is due or expires; share::kNoDeadline: never.
  std::int64_t next_change_in_ms(const std::string& group);
  share::Backlog backlog(const std::string& group);
  // For a take of jobs below `end`, in a group with priorities. Takes wait only for a bounded time.
  share::NextJobs next_jobs(const std::string& group, Offset end);
  bool ends_wait_of_takes(
      const std::string& group);  // true once, when they have waited and need not any more

  bool parks(const std::string& group) const { return readings_.at(group).rules.parks; }
  share::Pager& pager(const std::string& group) { return *readings_.at(group).pager; }
  share::Pager::Turn turn(const std::string& group, const std::set<Offset>& wanted);
  bool is_paging(const std::string& group);  // jobs may be ready when the pager has done its work
  // True once for each index that parks: the back-offs of early releases need their ends in the log.
  bool takes_over_back_offs(const std::string& group);

 private:
  struct Rules {
    bool is_ordered = false;
    bool delays = false;
    bool has_ttl = false;
    bool reads_committed = false;
    bool parks = false;      // otherwise long delays are set aside
    JobLimits of_keys = {};  // without the limits of the whole queue

    bool has_key_queues() const { return of_keys.is_fair || of_keys.limits_keys(); }
    bool needs_keys() const { return is_ordered || has_key_queues(); }
    bool needs_all_jobs() const { return of_keys.is_fair || of_keys.has_priorities; }
    friend bool operator==(const Rules&, const Rules&) = default;
  };
  struct Step {
    Offset end;
    std::size_t bytes = 0;
  };
  struct Clocks {  // by how much they are ahead of the steady clock
    std::int64_t wall_ms = 0;
    std::int64_t due_ms = 0;
  };
  struct Reading {
    Rules rules = {};
    Clocks clocks = {};  // the lowest since a job of the index has been waiting
    std::unique_ptr<share::Pager> pager = {};
    bool has_dated_back_offs = false;
    Offset set_aside_end{0};         // behind the last job that is set aside
    Offset opaque_end{0};            // behind the last batch that could not be unpacked
    std::deque<Step> ahead = {};     // what was read beyond the window; bounded by kLookAheadBytes
    std::size_t ahead_bytes = 0;     // their sum
    Offset first_ready = kNoOffset;  // when its time was last read
    Offset oldest_ready = kNoOffset;
    std::int64_t ready_since_ms = -1;       // of oldest_ready
    Offset older_from = share::kOffsetMax;  // a job from here on may have been ready for longer
    std::string blocking_key = {};          // when it was last read
    std::optional<std::int64_t> takes_wait_since_ms = {};  // steady; see NextJobs::must_wait
    // It checks only the keys of an ordered subscription.
    KeyFit key_fit = {};
  };
  struct Place {  // of one group, for the length of a call
    const std::string& group;
    Reading& reading;
    share::JobIndex& index;
    const share::Window& window;
  };

  Place place_of(const std::string& group);
  Offset end_of(const Rules& rules) const;  // of the committed records that the group may get
  Stretch read_log(const Rules& rules, Offset from, std::size_t bytes);
  bool wants_more(const Place& at, std::int64_t wanted);
  // False if there is nothing to be read now. `bytes` counts what was looked at.
  bool read_step(const Place& at, Read& result, std::size_t& bytes);
  std::size_t add(const Place& at, const RecordBatchView& batch);
  void add(const Place& at, const RecordBatchView& batch, const RecordBatchView::Record& record);
  void add_plain(const Place& at, Offset last);
  bool add_opaque(const Place& at);
  void advance(const Place& at);
  void count_partitions(const Place& at);
  std::int64_t steady_ms() const;
  Clocks clocks() const;
  std::int64_t wait_left_ms(const partition::JobTimes& times, bool is_relative) const;
  share::Now now() const;
  share::PagerBudget budget() const;
  void read_keys(const Place& at, std::size_t bytes_max, Read& result);  // job_indexes_keys.cc
  // job_indexes_counts.cc
  std::int64_t ready_since_ms(const Place& at);
  std::int64_t untried_since_ms(const Place& at);
  void find_older_ready(const Place& at);
  // Does nothing unless the batch is in memory.
  void look_at(const Place& at, Offset offset,
               const std::function<void(const RecordBatchView&, const RecordBatchView::Record&)>& visit);

  ShardContext& shard_;
  PartitionHost& host_;
  share::Leader& leader_;
  const std::deque<Slice>& uncommitted_;
  WakeUp& wake_up_;
  std::map<std::string, Reading, std::less<>> readings_;  // by group
  std::size_t& shard_entries_;                            // Queues::indexed_jobs()
  std::size_t own_entries_ = 0;                           // its part of those
  GroupRates rates_;
};

}  // namespace kontiki::broker
