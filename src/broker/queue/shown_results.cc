#include "broker/queue/shown_results.h"

#include "base/utf8.h"
#include "broker/queue/queues.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "kafka/job_headers.h"
#include "kafka/job_result.h"
#include "kafka/messages/settle_jobs.h"
#include "metadata/result_topics.h"
#include "share/worker_result.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

std::optional<share::WorkerResult> moving_result_of(const PartitionHost& host, Offset job) {
  const share::Window* window = host.partition().share_groups().find(host.name().topic);
  if (window != nullptr && window->part_from(job).has_result())
    return share::result_in(window->find(job)->second.reason());
  for (const partition::MovePlan& plan : host.partition().moves().plans()) {
    const auto part = std::ranges::lower_bound(plan.letters, job, {}, &share::Part::last);
    if (part != plan.letters.end() && part->first <= job && part->has_result())
      return share::result_in(part->reason);
  }
  return std::nullopt;
}

bool descends_from(const metadata::Topic& queue, const TopicId& id) {
  return queue.id == id || (queue.copy && std::ranges::count(queue.copy->lineage(), id) > 0);
}

}  // namespace

bool has_moving_result(const PartitionHost& host, Offset job) {
  return moving_result_of(host, job).has_value();
}

void show_progress(ShardContext& shard, PartitionHost& host, kafka::ListJobsResponse::Job& job) {
  const ShareHost* sharing = job.state == kafka::ListJobsRequest::kLocked ? host.share() : nullptr;
  const share::Window* window = sharing == nullptr ? nullptr : sharing->window(host.name().topic);
  if (window == nullptr) return;
  if (const auto text = shard.queues().progress().find(host.id(), *window, Offset(job.offset)))
    job.progress = Slice::copy_of(*text);
}

void show_moving_result(const PartitionHost& host, kafka::ListJobsResponse::Job& job) {
  if (job.state != kafka::ListJobsRequest::kFinished || !host.queue_settings().keeps_results()) return;
  const auto result = moving_result_of(host, Offset(job.offset));
  if (!result) {
    // The job's result cannot be anywhere else while the topic does not exist.
    job.has_no_result = host.queue_settings().rules->has_auto_results() &&
                        host.shard().cluster().topic(metadata::results_topic(host.name().topic)) == nullptr;
    return;
  }
  job.outcome = kafka::ListJobsResponse::Job::kAccepted;  // the notes may have forgotten it
  job.ended_ms = result->accepted_ms;
  if (const auto value = result->value()) job.result = Slice::copy_of(*value);
  job.result_error = result->error();
}

bool show_stored_result(ShardContext& shard, const PartitionHost& host, const RecordBatchView::Record& record,
                        kafka::ListJobsResponse::Job& job) {
  const metadata::Topic* queue = metadata::queue_with_results_in(shard.cluster(), host.name().topic);
  const auto origin = kafka::ResultJob::of(record);
  if (queue == nullptr || !origin || !descends_from(*queue, origin->queue_id)) return false;
  // Retention deletes only whole segments.
  if (record.timestamp < shard.clock().due_ms() - metadata::results_ms_of(queue->configs)) return false;
  job.state = kafka::ListJobsRequest::kFinished;
  job.outcome = kafka::ListJobsResponse::Job::kAccepted;
  job.timestamp_ms = origin->timestamp_ms;
  job.delivery_count = origin->deliveries;
  job.size_bytes = 0;
  job.id = std::exchange(job.key, std::nullopt);
  job.ended_ms = record.timestamp;
  job.result = std::exchange(job.value, std::nullopt);
  if (const auto error = kafka::last_header(record, kafka::kResultErrorHeader))
    job.result_error =
        short_text(as_text(error->value.value_or(Bytes())), kafka::SettleJobsRequest::kReasonBytesMax);
  return true;
}

}  // namespace kontiki::broker
