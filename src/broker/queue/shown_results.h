// The progress and the result of a job in an answer to ListJobs. Runs at the partition's leader, on its shard.
#pragma once

#include "kafka/messages/list_jobs.h"
#include "model/record_batch.h"

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

// These two take a job of a queue, with its offset and its state.
void show_progress(ShardContext& shard, PartitionHost& host, kafka::ListJobsResponse::Job& job);
// The state is committed. So an accepted job gets its result here, or else the topic of results has it.
void show_moving_result(const PartitionHost& host, kafka::ListJobsResponse::Job& job);

// Takes a record of a topic of results, and `job` with a copy of its content. False if the result has expired, or belongs to
// an earlier queue of the same name.
bool show_stored_result(ShardContext& shard, const PartitionHost& host, const RecordBatchView::Record& record,
                        kafka::ListJobsResponse::Job& job);
// The job of a queue is accepted, and its result is not committed in its topic yet.
bool has_moving_result(const PartitionHost& host, Offset job);

}  // namespace kontiki::broker
