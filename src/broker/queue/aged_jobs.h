// AgedJobs: finds the jobs that are older than the retention.ms of a queue that does not keep unfinished jobs, such as one of
// SQS. The leader finishes them without a delivery. A job with a long delay ages from its due time on.
// If the time is the brokers' default, a majority of the replicas must agree. So one broker's flag finishes no job.
// The same holds while this broker may have missed a change of the time.
//
// Owned by IndexUpkeep. Used only on the partition's shard.
#pragma once

#include "broker/log/wake_up.h"
#include "model/record_batch.h"
#include "share/groups.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

class AgedJobs {
 public:
  AgedJobs(ShardContext& shard, PartitionHost& host) : shard_(shard), host_(host) {}

  // Of a batch, by the time of its entry.
  bool is_old(std::int64_t timestamp_ms) const { return left_ms(timestamp_ms) < 0; }
  std::vector<Offset> young_jobs_of(const RecordBatchView& old_batch) const;  // rising

  // One step through the jobs that nobody holds, from the oldest on. Parked ones are found when they come back.
  struct Found {
    std::vector<share::Part> parts = {};  // finished
    std::int64_t again_in_ms = share::kNoDeadline;
  };
  Found find(const std::string& group, const share::Window& window, WakeUp& wake_up);
  void forget_ended(const share::Groups& groups);

 private:
  struct Search {
    Offset from{0};
    // The last search has ended at a young batch with this time. The next one begins when that is old.
    std::int64_t young_ms = -1;
    bool has_passed_young = false;  // jobs in old batches
    std::int64_t again_ms = 0;      // steady
  };
  // Both return share::kNoDeadline if the job never gets old. The second goes by this broker's settings alone.
  std::int64_t left_ms(std::int64_t timestamp_ms) const;
  std::int64_t own_left_ms(std::int64_t timestamp_ms) const;
  // A job with this time would be old if a majority agreed.
  bool awaits_majority(std::int64_t timestamp_ms) const;
  void ask_majority();
  void add_parts(const share::Window& window, const RecordBatchView& batch, Search& search,
                 Found& found) const;

  ShardContext& shard_;
  PartitionHost& host_;
  std::map<std::string, Search, std::less<>> searches_;  // by group
  // By the newest answer of a majority, the jobs with earlier times are old. An open question shares the pointer.
  std::shared_ptr<std::int64_t> agreed_before_ms_ = std::make_shared<std::int64_t>(0);
  // No question is asked before this steady time.
  std::int64_t asks_from_ms_ = 0;
};

}  // namespace kontiki::broker
