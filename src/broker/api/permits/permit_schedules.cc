// The rights for schedules. They are those of a schedule's queue.
#include "broker/admin/admin_error.h"
#include "broker/api/permits/permit_parts.h"
#include "broker/api/queues/shown_schedule.h"

#include <utility>

namespace kontiki::broker {

Permit<kafka::ChangeScheduleResponse> permit(const CallerRef& caller, kafka::ChangeScheduleRequest& request) {
  using Response = kafka::ChangeScheduleResponse;
  if (!request.copy_id.is_zero()) return need_cluster<Response>(caller, AclOperation::kAlter);
  const metadata::Cluster& cluster = caller->cluster();
  const bool creates = request.action == kafka::ChangeScheduleRequest::kCreate ||
                       request.action == kafka::ChangeScheduleRequest::kReplace;
  const metadata::Schedule* known =
      creates ? nullptr : visible_schedule(cluster, caller, request.schedule.name);
  if (!creates && known == nullptr) {
    Permit<Response> unknown;
    fail(unknown.refusal.emplace(), explain(metadata::Error::kUnknownSchedule));
    return unknown;
  }
  const std::string& queue = creates ? request.schedule.queue : queue_of_schedule(cluster, *known);
  // A worker declares its schedules at each start. The handler asks for the right to write only if one would change.
  const std::int32_t reads = 1 << std::to_underlying(AclOperation::kRead);
  if (request.action == kafka::ChangeScheduleRequest::kReplace &&
      cluster.schedules().find(request.schedule.name) != nullptr &&
      caller->allowed(reads, AclResource::kTopic, queue) != 0)
    return {};
  // The handler knows whose schedule it is.
  const std::int32_t deletes = 1 << std::to_underlying(AclOperation::kDelete);
  if (request.action == kafka::ChangeScheduleRequest::kDelete &&
      caller->allowed(deletes, AclResource::kTopic, queue) != 0)
    return {};
  if (caller->may(AclOperation::kWrite, AclResource::kTopic, queue)) return {};
  return refuse_all<Response>(ErrorCode::kTopicAuthorizationFailed);
}

Permit<kafka::RunScheduleResponse> permit(const CallerRef& caller, kafka::RunScheduleRequest& request) {
  if (caller->may(AclOperation::kWrite, AclResource::kTopic, request.topic)) return {};
  return refuse_all<kafka::RunScheduleResponse>(ErrorCode::kTopicAuthorizationFailed);
}

// The handlers of the next two leave out what the user may not see.
Permit<kafka::ListSchedulesResponse> permit(const CallerRef& caller, kafka::ListSchedulesRequest& request) {
  if (request.queue.empty() || caller->may(AclOperation::kDescribe, AclResource::kTopic, request.queue))
    return {};
  return refuse_all<kafka::ListSchedulesResponse>(ErrorCode::kTopicAuthorizationFailed);
}

Permit<kafka::ScheduleTimesResponse> permit(const CallerRef&, kafka::ScheduleTimesRequest&) {
  return {};
}

}  // namespace kontiki::broker
