// LastJobs: the newest unfinished job of each schedule in one partition. It finds them in the log by their key and headers,
// so it also knows the jobs of a restore or a mirror. It reads each unfinished record once. Owned by the Agenda; its
// callbacks hold weak pointers.
#pragma once

#include "kafka/error.h"
#include "model/ids.h"
#include "model/record_batch.h"

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

class LastJobs : public std::enable_shared_from_this<LastJobs> {
 public:
  LastJobs(ShardContext& shard, PartitionHost& host) : shard_(shard), host_(host) {}

  // Reads the records that are committed now. `done` runs once, in a task that may propose, perhaps before this returns.
  void catch_up(std::move_only_function<void(kafka::ErrorCode)> done);
  bool is_unfinished(const std::string& schedule) const;

 private:
  // A redrive appends an old job, which must not take the place of a newer one.
  struct Newest {
    Offset added = kNoOffset;
    Offset redriven = kNoOffset;
  };
  bool is_open(const Newest& jobs) const { return is_open(jobs.added) || is_open(jobs.redriven); }
  bool is_open(Offset job) const;
  Offset next_to_read(Offset from);
  void note(Offset job, const RecordBatchView::Record& record);

  ShardContext& shard_;
  PartitionHost& host_;
  Offset read_end_{0};
  // By the schedule's name. Beyond metadata::kSchedulesMax it takes only names of schedules that exist.
  std::map<std::string, Newest, std::less<>> jobs_;
  std::size_t swept_size_ = 0;  // of jobs_, when it last lost its finished jobs
};

}  // namespace kontiki::broker
