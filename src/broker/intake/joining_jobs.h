// JoiningJobs: makes the announcement of the members and followers in one record batch of a queue. Pure.
#pragma once

#include "model/batch_headers.h"
#include "partition/batches/batch_commands.h"

#include <cstdint>
#include <string>
#include <utility>

namespace kontiki::broker::intake {

class JoiningJobs {
 public:
  // `is_moved`: a broker has moved the records into the queue.
  JoiningJobs(std::string queue, Offset base, std::int64_t now_ms, bool is_moved);

  // They are empty for a record that only has the headers of another job.
  BatchFields fields_of(const RecordBatchView::Record& record) const;
  // The offsets rise. It passes over a job with wrong fields, so that such a follower waits for an operator.
  void add(Offset job, const BatchFields& fields, const RecordBatchView::Record& record);

  const partition::JoinBatches& command() const { return command_; }
  partition::JoinBatches take() && { return std::move(command_); }

 private:
  partition::JoinBatches command_;
  const bool is_moved_;
};

}  // namespace kontiki::broker::intake
