// Who may use share groups and look at them.
#include "broker/admin/config_change.h"
#include "broker/api/permits/permit_parts.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/delete_share_group_offsets.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/list_config_resources.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka/messages/share_acknowledge.h"
#include "kafka/messages/share_fetch.h"
#include "kafka/messages/share_group_describe.h"
#include "kafka/messages/share_group_heartbeat.h"
#include "kafka/messages/take_jobs.h"
#include "metadata/cluster.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

namespace kontiki::broker {

namespace {

// The handler refuses a topic that does not exist.
template <class Response, class Request>
Permit<Response> permit_to_work(const CallerRef& caller, const Request& request) {
  const metadata::Topic* topic = caller->cluster().topic(request.topic_id);
  if (topic != nullptr && !caller->may(AclOperation::kRead, AclResource::kTopic, topic->name))
    return refuse_all<Response>(ErrorCode::kTopicAuthorizationFailed);
  return need_group<Response>(caller, AclOperation::kRead, request.group_id);
}

}  // namespace

// run_share() checks the topics of these two, with the others of their session.
Permit<kafka::ShareFetchResponse> permit(const CallerRef& caller, kafka::ShareFetchRequest& request) {
  for (const auto& named : request.topics)
    if (const metadata::Topic* topic = caller->cluster().topic(named.topic_id))
      caller->foresee(AclOperation::kRead, AclResource::kTopic, topic->name);
  return need_group<kafka::ShareFetchResponse>(caller, AclOperation::kRead, request.group_id.value_or(""));
}
Permit<kafka::ShareAcknowledgeResponse> permit(const CallerRef& caller,
                                               kafka::ShareAcknowledgeRequest& request) {
  return need_group<kafka::ShareAcknowledgeResponse>(caller, AclOperation::kRead,
                                                     request.group_id.value_or(""));
}

Permit<kafka::TakeJobsResponse> permit(const CallerRef& caller, kafka::TakeJobsRequest& request) {
  return permit_to_work<kafka::TakeJobsResponse>(caller, request);
}
Permit<kafka::SettleJobsResponse> permit(const CallerRef& caller, kafka::SettleJobsRequest& request) {
  return permit_to_work<kafka::SettleJobsResponse>(caller, request);
}

Permit<kafka::ShareGroupHeartbeatResponse> permit(const CallerRef& caller,
                                                  kafka::ShareGroupHeartbeatRequest& request) {
  using Response = kafka::ShareGroupHeartbeatResponse;
  auto permit = need_group<Response>(caller, AclOperation::kRead, request.group_id);
  if (permit.refusal || !request.subscribed_topic_names) return permit;
  const bool may_all = std::ranges::all_of(*request.subscribed_topic_names, [&](const std::string& topic) {
    return caller->may(AclOperation::kDescribe, AclResource::kTopic, topic);
  });
  return may_all ? std::move(permit) : refuse_all<Response>(ErrorCode::kTopicAuthorizationFailed);
}

Permit<kafka::ShareGroupDescribeResponse> permit(const CallerRef& caller,
                                                 kafka::ShareGroupDescribeRequest& request) {
  using Response = kafka::ShareGroupDescribeResponse;
  return amended(
      permit_to_describe<Response>(caller, request.group_ids, request.include_authorized_operations),
      [caller](Response& response) {
        for (auto& group : response.groups)
          for (auto& member : group.members) {
            drop_hidden(*caller, member.subscribed_topic_names);
            drop_hidden(*caller, member.assignment.topic_partitions, &Response::TopicPartitions::topic_name);
          }
      });
}

Permit<kafka::DescribeShareGroupOffsetsResponse> permit(const CallerRef& caller,
                                                        kafka::DescribeShareGroupOffsetsRequest& request) {
  using Response = kafka::DescribeShareGroupOffsetsResponse;
  auto permit = take_out(
      request.groups, &Response::groups,
      [&](const auto& group) {
        return caller->may(AclOperation::kDescribe, AclResource::kGroup, group.group_id);
      },
      [&](const auto& group) {
        Response::Group refused;
        refused.group_id = group.group_id;
        refused.error_code = ErrorCode::kGroupAuthorizationFailed;
        refused.error_message = caller->denial();
        return refused;
      });
  if (permit.refusal) return permit;
  permit.amend = [caller, more = std::move(permit.amend)](Response& response) {
    for (auto& group : response.groups)
      std::erase_if(group.topics, [&](const auto& topic) {
        return !caller->may(AclOperation::kDescribe, AclResource::kTopic, topic.topic_name);
      });
    if (more) more(response);
  };
  return permit;
}

namespace {

// What changes where a group is needs a permission for the group, and one to read each topic.
template <class Response, class Request, class Refuse>
Permit<Response> permit_offsets(const CallerRef& caller, Request& request, AclOperation operation,
                                Refuse refuse) {
  auto permit = need_group<Response>(caller, operation, request.group_id);
  if (permit.refusal) return permit;
  return take_out(
      request.topics, &Response::responses,
      [&](const auto& topic) {
        return caller->may(AclOperation::kRead, AclResource::kTopic, topic.topic_name);
      },
      refuse);
}

}  // namespace

Permit<kafka::AlterShareGroupOffsetsResponse> permit(const CallerRef& caller,
                                                     kafka::AlterShareGroupOffsetsRequest& request) {
  using Response = kafka::AlterShareGroupOffsetsResponse;
  return permit_offsets<Response>(caller, request, AclOperation::kRead, [&](const auto& topic) {
    Response::Topic refused;
    refused.topic_name = topic.topic_name;
    for (const auto& partition : topic.partitions)
      refused.partitions.push_back(
          {partition.partition_index, ErrorCode::kTopicAuthorizationFailed, caller->denial()});
    return refused;
  });
}

Permit<kafka::DeleteShareGroupOffsetsResponse> permit(const CallerRef& caller,
                                                      kafka::DeleteShareGroupOffsetsRequest& request) {
  using Response = kafka::DeleteShareGroupOffsetsResponse;
  return permit_offsets<Response>(caller, request, AclOperation::kDelete, [&](const auto& topic) {
    Response::Topic refused;
    refused.topic_name = topic.topic_name;
    refused.error_code = ErrorCode::kTopicAuthorizationFailed;
    refused.error_message = caller->denial();
    return refused;
  });
}

Permit<kafka::ListConfigResourcesResponse> permit(const CallerRef& caller,
                                                  kafka::ListConfigResourcesRequest&) {
  using Response = kafka::ListConfigResourcesResponse;
  return amended(need_cluster<Response>(caller, AclOperation::kDescribeConfigs), [caller](
                                                                                     Response& response) {
    std::erase_if(response.config_resources, [&](const auto& one) {
      return (one.resource_type == kTopicResource && hides_topic(*caller, one.resource_name)) ||
             (one.resource_type == kGroupResource && is_group_of_hidden_topic(*caller, one.resource_name));
    });
  });
}

}  // namespace kontiki::broker
