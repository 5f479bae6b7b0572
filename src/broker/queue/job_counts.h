// The jobs of a share group in a partition, as its leader counts them for DescribeShareRecords and the metrics. Used on
// the partition's shard.
#pragma once

#include "broker/shard/metrics.h"
#include "model/ids.h"
#include "model/job_limits.h"
#include "partition/steps/step_table.h"

#include <cstdint>
#include <map>
#include <string>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

// Each unfinished job is in one of `ready`, `locked`, `backing_off`, `delayed`, `given_up` and `accepted`.
struct JobCounts {
  std::int64_t ready = 0;       // also those that wait only for an earlier job of their key, or for its limit
  std::int64_t behind_key = 0;  // those
  std::int64_t locked = 0;
  std::int64_t backing_off = 0;
  std::int64_t delayed = 0;   // by their due time, or by an open transaction
  std::int64_t given_up = 0;  // their dead letters are not written yet
  std::int64_t accepted = 0;  // likewise their results
  std::int64_t oldest_ready_ms = 0;
  std::int64_t blocked = 0;  // behind the first job of `blocking_key`
  std::string blocking_key = {};
  Offset first_near = kNoOffset;  // as in share::Backlog
  BindingLimit limited_by = BindingLimit::kNone;
  // This part of `delayed` waits for a batch.
  std::int64_t followers = 0;
  // These parts of `delayed` wait in a step.
  partition::WaitingJobs in_steps = {};
};

// The host serves. A group that has not begun has finished nothing.
JobCounts count_jobs(PartitionHost& host, const std::string& group, std::int64_t wall_ms);

// Adds the partitions that the shard leads. A queue whose topic has no series in `usage` counts under `others`.
void add_queue_usage(ShardContext& shard, Usage& usage, const std::string& others);
// The subscriptions beyond metrics.groups.max count under `others`.
void add_subscription_usage(ShardContext& shard, Usage& usage, const std::string& others);

}  // namespace kontiki::broker
