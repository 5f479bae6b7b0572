// JoiningJobs: makes the announcement of the members and followers in one record batch of a queue. Pure.
#pragma once

#include "model/job_batch_headers.h"
#include "partition/job_batches/job_batch_commands.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace kontiki::broker::intake {

// The flow whose first job this record is. It is empty for any other record, and for a job that returns.
std::string_view flow_begun_by(const RecordBatchView::Record& record, const JobBatchFields& fields);

class JoiningJobs {
 public:
  // `is_moved`: a broker has moved the records into the queue.
  JoiningJobs(std::string queue, Offset base, std::int64_t now_ms, bool is_moved);

  // They are empty for a record that only has the headers of another job.
  JobBatchFields fields_of(const RecordBatchView::Record& record) const;
  // The offsets rise. It passes over a job with wrong fields, so that such a follower waits for an operator.
  void add(Offset job, const JobBatchFields& fields, const RecordBatchView::Record& record);

  const partition::JoinJobBatches& command() const { return command_; }
  partition::JoinJobBatches take() && { return std::move(command_); }

 private:
  partition::JoinJobBatches command_;
  const bool is_moved_;
};

}  // namespace kontiki::broker::intake
