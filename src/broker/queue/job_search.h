// Finds jobs in one partition by state, id or offset, for ListJobs and SteerJobs. Everything runs on the partition's
// shard, in steps. See docs/design/jobs.md.
#pragma once

#include "kafka/messages/list_jobs.h"
#include "model/ids.h"
#include "model/priority.h"
#include "share/standing.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

// The fields are those of a ListJobsRequest.
struct JobQuery {
  std::string group = {};
  bool of_letters = false;
  std::optional<share::JobState> state = {};
  std::optional<Priority> priority = {};
  std::optional<std::string> id = {};
  std::optional<std::string> origin = {};
  std::vector<Offset> offsets = {};
  std::optional<std::string> batch = {};
  bool of_followers = false;
  std::optional<Offset> cursor = {};
  std::size_t jobs_max = 1;
  std::optional<std::size_t> value_bytes_max = {};  // none: the answer has only the offsets of the jobs
  std::int64_t deadline_us = 0;                     // monotonic
};

// `done` runs once, in a task that may propose. The host is null exactly if the answer has an error.
using JobsFound = std::move_only_function<void(PartitionHost*, kafka::ListJobsResponse)>;
void search_jobs(ShardContext& shard, LogId partition, JobQuery query, JobsFound done);

}  // namespace kontiki::broker
