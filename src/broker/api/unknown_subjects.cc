#include "broker/api/unknown_subjects.h"

#include "kafka/messages/redrive_dead_letters.h"
#include "kafka/messages/schedules.h"
#include "metadata/queues.h"

namespace kontiki::broker {
namespace {

bool lacks_writable_partition(const metadata::Topic* topic, std::int32_t partition) {
  return topic == nullptr || topic->is_copy() || partition >= std::ssize(topic->partitions);
}

bool lacks_active_schedule(const metadata::Cluster& cluster, const std::string& name) {
  const metadata::Schedule* schedule = cluster.schedules().find(name);
  const auto place = schedule == nullptr ? std::nullopt : cluster.partition(schedule->partition);
  return !place || place->topic->is_copy();
}

}  // namespace

bool lacks_subject(const metadata::Cluster& cluster, const kafka::ChangeScheduleRequest& request) {
  using Request = kafka::ChangeScheduleRequest;
  if (!request.copy_id.is_zero()) return false;  // a mirror asks again
  if (request.action != Request::kCreate && request.action != Request::kReplace)
    return lacks_active_schedule(cluster, request.schedule.name);
  return lacks_writable_partition(metadata::queue_named(cluster, request.schedule.queue),
                                  request.schedule.partition);
}

bool lacks_subject(const metadata::Cluster& cluster, const kafka::ListSchedulesRequest& request) {
  return (!request.queue.empty() && cluster.topic(request.queue) == nullptr) ||
         (!request.name.empty() && cluster.schedules().find(request.name) == nullptr);
}

bool lacks_subject(const metadata::Cluster& cluster, const kafka::RunScheduleRequest& request) {
  return lacks_active_schedule(cluster, request.name);
}

// Without a target in the request, the letters name theirs. The redrive checks each of these targets later.
bool lacks_subject(const metadata::Cluster& cluster, const kafka::RedriveDeadLettersRequest& request) {
  return lacks_writable_partition(cluster.topic(request.topic), request.partition) ||
         (!request.target_topic.empty() && lacks_writable_partition(cluster.topic(request.target_topic), 0));
}

}  // namespace kontiki::broker
