#include "broker/queue/children/child_calls.h"

#include "broker/queue/share_host.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "metadata/queues.h"
#include "metadata/settings/queue_restoring.h"
#include "partition/children/child_fields.h"

#include <algorithm>
#include <functional>

namespace kontiki::broker {
namespace {

// It is kTaken if the partition may answer.
CallStatus status_for_child_jobs(const PartitionHost* host) {
  if (host == nullptr || !host->serves()) return CallStatus::kNotLeader;
  return tends_child_jobs(*host) ? CallStatus::kTaken : CallStatus::kBusy;
}

}  // namespace

void write_child_ends(ByteWriter& out, const partition::EndChildren& ends) {
  write_fields(out, partition::StoredChildFields{}, ends);
}

bool read_child_ends(ByteReader& in, partition::EndChildren& ends) {
  return read_fields(in, partition::StoredChildFields{}, ends);
}

bool ResumeChildrenCall::is_valid() const {
  return std::ranges::adjacent_find(numbers, std::ranges::greater_equal()) == numbers.end();
}

std::optional<LogId> log_of_queue(const metadata::Cluster& cluster, const QueuePlace& place) {
  const metadata::Topic* queue = metadata::queue_named(cluster, place.queue);
  if (queue == nullptr || queue->is_copy() || place.partition >= std::ssize(queue->partitions))
    return std::nullopt;
  return queue->partitions[static_cast<std::size_t>(place.partition)].log_id;
}

// A restore loads calls, steps and rows one after the other, into a topic that is no queue yet.
bool tends_child_jobs(const PartitionHost& host) {
  const metadata::Topic* topic = host.shard().cluster().topic(host.name().topic);
  return topic != nullptr && host.queue_settings().rules && !host.is_copy() &&
         metadata::topic_config_value(topic->configs, metadata::kQueueRestoring) != "true";
}

void serve(ShardContext& at, ReportChildrenCall call, CallDone<ReportChildrenCall> done) {
  PartitionHost* host = at.host(call.partition);
  if (const CallStatus status = status_for_child_jobs(host); status != CallStatus::kTaken)
    return done(unexpected(status));
  host->share()->calls().take_report(std::move(call), std::move(done));
}

// A leader that was replaced does not know the children that the next one has stored.
void serve(ShardContext& at, CheckChildrenCall call, CallDone<CheckChildrenCall> done) {
  const LogId partition = call.partition;
  with_confirmed_lead(
      at, partition, [check = std::move(call), answer_to = std::move(done)](PartitionHost* host) mutable {
        if (const CallStatus status = status_for_child_jobs(host); status != CallStatus::kTaken)
          return answer_to(unexpected(status));
        if (!check.closed.empty()) host->share()->child_reports().ask_about(check.closed);
        CheckChildrenCall::Answer answer;
        for (const auto& [id, numbers] : check.awaited) {
          const partition::Children::Family* family = host->partition().children().family(id);
          const auto is_missing = [family](std::uint16_t number) { return family->find(number) == nullptr; };
          if (family == nullptr || std::ranges::any_of(numbers, is_missing)) answer.incomplete.push_back(id);
        }
        answer_to(std::move(answer));
      });
}

void serve(ShardContext& at, ResumeChildrenCall call, CallDone<ResumeChildrenCall> done) {
  const LogId partition = call.partition;
  with_confirmed_lead(
      at, partition, [resume = std::move(call), answer_to = std::move(done)](PartitionHost* host) mutable {
        if (const CallStatus status = status_for_child_jobs(host); status != CallStatus::kTaken)
          return answer_to(unexpected(status));
        host->share()->calls().tell_steps(std::move(resume), std::move(answer_to));
      });
}

}  // namespace kontiki::broker
