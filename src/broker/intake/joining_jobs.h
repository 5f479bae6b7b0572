// JoiningJobs: makes the announcement of the members and followers in one record batch of a queue. Pure.
#pragma once

#include "model/job_batch_headers.h"
#include "partition/job_batches/job_batch_commands.h"

#include <cstdint>
#include <set>
#include <string>
#include <string_view>

namespace kontiki::broker::intake {

class JoiningJobs {
 public:
  // `is_moved`: a broker has moved the records into the queue.
  JoiningJobs(std::string queue, Offset base, std::int64_t now_ms, bool is_moved);

  // They are empty for a record that only has the headers of another job.
  JobBatchFields fields_of(const RecordBatchView::Record& record) const;
  // The offsets rise. It passes over a job with wrong fields, so that such a follower waits for an operator.
  void add(Offset job, const JobBatchFields& fields, const RecordBatchView::Record& record);
  // A member of this batch is dropped as the repeat of an earlier job. So its flow goes on, and does not begin anew.
  void note_repeat_in(std::string_view batch) { with_repeats_.emplace(batch); }

  const partition::JoinJobBatches& command() const { return command_; }
  partition::JoinJobBatches take() &&;

 private:
  partition::JoinJobBatches command_;
  const bool is_moved_;
  std::set<std::string> with_repeats_;
};

}  // namespace kontiki::broker::intake
