// The rights to be a member of consumer groups, and to look at them.
#include "broker/api/permits/permit_parts.h"
#include "kafka/messages/consumer_group_describe.h"
#include "kafka/messages/consumer_group_heartbeat.h"
#include "kafka/messages/consumer_protocol.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/heartbeat.h"
#include "kafka/messages/join_group.h"
#include "kafka/messages/leave_group.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_delete.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/sync_group.h"
#include "kafka/reader.h"

#include <algorithm>
#include <limits>
#include <set>

namespace kontiki::broker {

Permit<kafka::JoinGroupResponse> permit(const CallerRef& caller, kafka::JoinGroupRequest& request) {
  return need_group<kafka::JoinGroupResponse>(caller, AclOperation::kRead, request.group_id);
}
Permit<kafka::SyncGroupResponse> permit(const CallerRef& caller, kafka::SyncGroupRequest& request) {
  return need_group<kafka::SyncGroupResponse>(caller, AclOperation::kRead, request.group_id);
}
Permit<kafka::HeartbeatResponse> permit(const CallerRef& caller, kafka::HeartbeatRequest& request) {
  return need_group<kafka::HeartbeatResponse>(caller, AclOperation::kRead, request.group_id);
}
Permit<kafka::ConsumerGroupHeartbeatResponse> permit(const CallerRef& caller,
                                                     kafka::ConsumerGroupHeartbeatRequest& request) {
  using Response = kafka::ConsumerGroupHeartbeatResponse;
  auto permit = need_group<Response>(caller, AclOperation::kRead, request.group_id);
  if (permit.refusal || !request.subscribed_topic_names) return permit;
  const bool may_all = std::ranges::all_of(*request.subscribed_topic_names, [&](const std::string& topic) {
    return caller->may(AclOperation::kDescribe, AclResource::kTopic, topic);
  });
  return may_all ? std::move(permit) : refuse_all<Response>(ErrorCode::kTopicAuthorizationFailed);
}
Permit<kafka::LeaveGroupResponse> permit(const CallerRef& caller, kafka::LeaveGroupRequest& request) {
  return need_group<kafka::LeaveGroupResponse>(caller, AclOperation::kRead, request.group_id);
}

Permit<kafka::FindCoordinatorResponse> permit(const CallerRef& caller,
                                              kafka::FindCoordinatorRequest& request) {
  using Response = kafka::FindCoordinatorResponse;
  const bool is_group = request.key_type == 0;
  const AclResource resource = is_group ? AclResource::kGroup : AclResource::kTransactionalId;
  const ErrorCode error =
      is_group ? ErrorCode::kGroupAuthorizationFailed : ErrorCode::kTransactionalIdAuthorizationFailed;
  const auto may = [&](const std::string& key) {
    return caller->may(AclOperation::kDescribe, resource, key);
  };
  if (request.coordinator_keys.empty()) {  // before version 4 there is one
    if (may(request.key)) return {};
    auto permit = refuse_all<Response>(error);
    permit.refusal->node_id = -1;
    permit.refusal->port = -1;
    return permit;
  }
  return take_out(request.coordinator_keys, &Response::coordinators, may, [&](const std::string& key) {
    Response::Coordinator refused;
    refused.key = key;
    refused.node_id = -1;
    refused.port = -1;
    refused.error_message = caller->denial();
    refused.error_code = error;
    return refused;
  });
}

// ---- offsets --------------------------------------------------------------------------------------------

Permit<kafka::OffsetCommitResponse> permit(const CallerRef& caller, kafka::OffsetCommitRequest& request) {
  using Response = kafka::OffsetCommitResponse;
  const bool may_group = caller->may(AclOperation::kRead, AclResource::kGroup, request.group_id) &&
                         (!request.is_copied || caller->may_cluster(AclOperation::kAlter));
  const ErrorCode error =
      may_group ? ErrorCode::kTopicAuthorizationFailed : ErrorCode::kGroupAuthorizationFailed;
  return take_out(
      request.topics, &Response::topics,
      [&](const auto& topic) {
        return may_group && may_or_is_unknown(*caller, AclOperation::kRead, topic.name, topic.topic_id);
      },
      [error](const auto& topic) {
        Response::Topic refused;
        refused.topic_id = topic.topic_id;
        refused.name = topic.name;
        for (const auto& partition : topic.partitions)
          refused.partitions.push_back({partition.partition_index, error});
        return refused;
      });
}

namespace {

using FetchedTopic = kafka::OffsetFetchResponse::Topic;
using OffsetFetchTopics = std::optional<std::vector<kafka::OffsetFetchRequest::Topic>>;

std::vector<FetchedTopic> refuse_offsets(const OffsetFetchTopics& topics, ErrorCode error) {
  std::vector<FetchedTopic> refused;
  if (!topics) return refused;
  for (const auto& topic : *topics) {
    auto& answered = refused.emplace_back();
    answered.name = topic.name;
    for (const std::int32_t partition : topic.partition_indexes) {
      auto& one = answered.partitions.emplace_back();
      one.partition_index = partition;
      one.committed_offset = -1;
      one.error_code = error;
    }
  }
  return refused;
}

// What was asked for by name says why there is nothing; of all that there is, the rest is left out.
void hide_offsets(const Caller& caller, bool wants_all, std::vector<FetchedTopic>& topics) {
  const auto may = [&](const FetchedTopic& topic) {
    return may_or_is_unknown(caller, AclOperation::kDescribe, topic.name, topic.topic_id);
  };
  if (wants_all) {
    std::erase_if(topics, [&](const FetchedTopic& topic) { return !may(topic); });
    return;
  }
  for (FetchedTopic& topic : topics) {
    if (may(topic)) continue;
    for (auto& partition : topic.partitions) {
      const std::int32_t number = partition.partition_index;
      partition = {};
      partition.partition_index = number;
      partition.committed_offset = -1;
      partition.error_code = ErrorCode::kTopicAuthorizationFailed;
    }
  }
}

}  // namespace

Permit<kafka::OffsetFetchResponse> permit(const CallerRef& caller, kafka::OffsetFetchRequest& request) {
  using Response = kafka::OffsetFetchResponse;
  constexpr ErrorCode kError = ErrorCode::kGroupAuthorizationFailed;
  const auto may = [&](const std::string& group) {
    return caller->may(AclOperation::kDescribe, AclResource::kGroup, group);
  };
  if (request.groups.empty()) {  // before version 8 there is one
    if (!may(request.group_id)) {
      auto permit = refuse_all<Response>(kError);
      permit.refusal->topics = refuse_offsets(request.topics, kError);
      return permit;
    }
    return {.amend = [caller, wants_all = !request.topics](Response& response) {
      hide_offsets(*caller, wants_all, response.topics);
    }};
  }
  std::set<std::string> all;  // groups of which everything is wanted
  for (const auto& group : request.groups)
    if (!group.topics) all.insert(group.group_id);
  auto permit = take_out(
      request.groups, &Response::groups, [&](const auto& group) { return may(group.group_id); },
      [](const auto& group) {
        Response::Group refused;
        refused.group_id = group.group_id;
        refused.error_code = kError;
        return refused;
      });
  if (permit.refusal) return permit;
  permit.amend = [caller, all, more = std::move(permit.amend)](Response& response) {
    for (auto& group : response.groups) hide_offsets(*caller, all.contains(group.group_id), group.topics);
    if (more) more(response);
  };
  return permit;
}

Permit<kafka::OffsetDeleteResponse> permit(const CallerRef& caller, kafka::OffsetDeleteRequest& request) {
  using Response = kafka::OffsetDeleteResponse;
  auto permit = need_group<Response>(caller, AclOperation::kDelete, request.group_id);
  if (permit.refusal) return permit;
  return take_out(
      request.topics, &Response::topics,
      [&](const auto& topic) { return caller->may(AclOperation::kRead, AclResource::kTopic, topic.name); },
      [](const auto& topic) {
        Response::Topic refused;
        refused.name = topic.name;
        for (const auto& partition : topic.partitions)
          refused.partitions.push_back({partition.partition_index, ErrorCode::kTopicAuthorizationFailed});
        return refused;
      });
}

// ---- looking at groups ----------------------------------------------------------------------------------

namespace {

// Of the bytes that a consumer has written. `drop` returns whether it has found a hidden topic.
template <class Embedded, class Drop>
void hide_in_embedded(Slice& bytes, Drop drop) {
  auto message = kafka::decode_embedded<Embedded>(bytes);
  if (!message) {
    bytes = {};
    return;
  }
  if (!drop(*message) && message->user_data.value_or(Slice()).empty()) return;
  message->user_data.reset();  // sticky assignors keep earlier partitions there
  const std::int16_t version = kafka::Reader(bytes).i16();
  bytes = kafka::encode_embedded(*message, std::min(version, kafka::MessageOf<Embedded>::kCodec.max));
}

void hide_in_member(const Caller& caller, kafka::DescribeGroupsResponse::Member& member) {
  using Subscription = kafka::ConsumerProtocolSubscription;
  using Assignment = kafka::ConsumerProtocolAssignment;
  hide_in_embedded<Subscription>(member.member_metadata, [&](Subscription& one) {
    const bool owns = drop_hidden(caller, one.owned_partitions, &Subscription::TopicPartitions::topic);
    return drop_hidden(caller, one.topics) || owns;
  });
  hide_in_embedded<Assignment>(member.member_assignment, [&](Assignment& one) {
    return drop_hidden(caller, one.assigned_partitions, &Assignment::TopicPartitions::topic);
  });
}

void hide_in_member(const Caller& caller, kafka::ConsumerGroupDescribeResponse::Member& member) {
  constexpr auto kName = &kafka::ConsumerGroupDescribeResponse::TopicPartitions::topic_name;
  drop_hidden(caller, member.subscribed_topic_names);
  const bool holds = drop_hidden(caller, member.assignment.topic_partitions, kName);
  // An expression may spell out the name.
  if (drop_hidden(caller, member.target_assignment.topic_partitions, kName) || holds)
    member.subscribed_topic_regex.reset();
}

}  // namespace

// Kafka refuses a whole group that has a hidden topic. Here the user still sees the rest of it.
Permit<kafka::DescribeGroupsResponse> permit(const CallerRef& caller, kafka::DescribeGroupsRequest& request) {
  using Response = kafka::DescribeGroupsResponse;
  return amended(permit_to_describe<Response>(caller, request.groups, request.include_authorized_operations),
                 [caller](Response& response) {
                   for (auto& group : response.groups)
                     if (group.protocol_type == "consumer")
                       for (auto& member : group.members) hide_in_member(*caller, member);
                 });
}
Permit<kafka::ConsumerGroupDescribeResponse> permit(const CallerRef& caller,
                                                    kafka::ConsumerGroupDescribeRequest& request) {
  using Response = kafka::ConsumerGroupDescribeResponse;
  return amended(
      permit_to_describe<Response>(caller, request.group_ids, request.include_authorized_operations),
      [caller](Response& response) {
        for (auto& group : response.groups)
          for (auto& member : group.members) hide_in_member(*caller, member);
      });
}

Permit<kafka::ListGroupsResponse> permit(const CallerRef& caller, kafka::ListGroupsRequest&) {
  return {.amend = [caller, may_all = caller->may_cluster(AclOperation::kDescribe)](
                       kafka::ListGroupsResponse& response) {
    std::erase_if(response.groups, [&](const auto& group) {
      return (!may_all && !caller->may(AclOperation::kDescribe, AclResource::kGroup, group.group_id)) ||
             is_group_of_hidden_topic(*caller, group.group_id);
    });
  }};
}

Permit<kafka::DeleteGroupsResponse> permit(const CallerRef& caller, kafka::DeleteGroupsRequest& request) {
  using Response = kafka::DeleteGroupsResponse;
  return take_out(
      request.groups_names, &Response::results,
      [&](const std::string& group) {
        return caller->may(AclOperation::kDelete, AclResource::kGroup, group);
      },
      [](const std::string& group) { return Response::Result{group, ErrorCode::kGroupAuthorizationFailed}; });
}

}  // namespace kontiki::broker
