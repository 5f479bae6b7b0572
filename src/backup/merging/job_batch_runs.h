// JobBatchRuns: the members and followers of a queue's batches, as its pages of facts give them. Pure; owned by a JobStates.
// It takes about 100 bytes and a name for each row.
#pragma once

#include "kafka/messages/job_facts.h"

#include <cstdint>
#include <map>
#include <string>

namespace kontiki::backup {

struct JobBatchRun {
  std::int64_t first = 0;
  std::int64_t last = 0;
  std::string batch;
  std::int64_t batch_number = 0;
  std::int64_t when = 0;
  // It is also true for a member that is unfinished.
  bool has_failed = false;
  // A redriven or merged job stands in for each job of the run.
  bool is_replaced = false;
};

struct JobBatchRuns {
  // The keys are the last offsets.
  using ByOffset = std::map<std::int64_t, JobBatchRun>;
  ByOffset members, followers;

  // It passes over other kinds, and over rows that lack their numbers.
  void add(const kafka::FactPage& page);
  // Both are null if no run has the offset.
  const JobBatchRun* member_at(std::int64_t offset) const;
  const JobBatchRun* follower_at(std::int64_t offset) const;
};

}  // namespace kontiki::backup
