// The rights to change topics and the cluster, and to read their settings.
#include "broker/admin/config_change.h"
#include "broker/api/permits/permit_parts.h"
#include "broker/cluster/refused_topics.h"
#include "kafka/messages/access_keys.h"
#include "kafka/messages/alter_client_quotas.h"
#include "kafka/messages/alter_configs.h"
#include "kafka/messages/alter_partition_reassignments.h"
#include "kafka/messages/alter_user_scram_credentials.h"
#include "kafka/messages/create_acls.h"
#include "kafka/messages/create_partitions.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/delete_acls.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/delete_topics.h"
#include "kafka/messages/describe_acls.h"
#include "kafka/messages/describe_client_quotas.h"
#include "kafka/messages/describe_clients.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/describe_log_dirs.h"
#include "kafka/messages/describe_quorum.h"
#include "kafka/messages/describe_user_scram_credentials.h"
#include "kafka/messages/elect_leaders.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "kafka/messages/list_partition_reassignments.h"
#include "kafka/messages/unregister_broker.h"
#include "kafka/messages/write_txn_markers.h"
#include "metadata/cluster.h"
#include "metadata/result_topics.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/topic_configs.h"

#include <limits>
#include <set>
#include <string>

namespace kontiki::broker {
namespace {

// One result for each topic.
template <class Topic>
Topic refuse_topic(const CallerRef& caller, const std::string& name) {
  Topic refused;
  refused.name = name;
  refused.error_code = ErrorCode::kTopicAuthorizationFailed;
  refused.error_message = caller->denial(!name.empty());
  return refused;
}

// Setting delivery.topic takes the right to write to that topic. It copies records out, so on an existing topic
// it also takes the right to read them.
template <class Topic>
bool may_deliver(const CallerRef& caller, const Topic& topic) {
  if constexpr (requires { topic.configs; })
    for (const auto& config : topic.configs) {
      if (config.name != metadata::kDeliveryTopic) continue;
      const std::string target = metadata::tidy_topic_config(config.name, config.value.value_or(""));
      if (target.empty() || target == kHiddenTopic) continue;  // the handlers never store that name
      if (!caller->may(AclOperation::kWrite, AclResource::kTopic, target)) return false;
      if constexpr (requires { topic.resource_name; })
        if (!caller->may(AclOperation::kRead, AclResource::kTopic, topic.resource_name)) return false;
    }
  return true;
}

// Every writer needs key.partitioner, and every worker the rules of its queue. The rights to write and to read include
// the right to describe.
template <class Resource>
bool may_know_rules(const CallerRef& caller, const Resource& topic) {
  if constexpr (requires { topic.configuration_keys; })
    return topic.configuration_keys && !topic.configuration_keys->empty() &&
           std::ranges::all_of(*topic.configuration_keys,
                               [](const std::string& key) {
                                 return key == metadata::kKeyPartitioner || key.starts_with("queue.");
                               }) &&
           caller->may(AclOperation::kDescribe, AclResource::kTopic, topic.resource_name);
  return false;
}

// A refusal may name another topic, because of a rule between the two. `asked`: the topics or resources of the request.
template <class Response, class Result, class Asked>
Permit<Response> with_discreet_errors(const CallerRef& caller, Permit<Response> permit,
                                      const std::vector<Asked>& asked,
                                      std::vector<Result> Response::* results) {
  std::set<std::string> known;
  if constexpr (requires(Asked one) { one.configs; })
    for (const Asked& one : asked) {
      if constexpr (requires { one.name; })
        known.insert(
            {one.name, metadata::own_dead_letter_topic(one.name), metadata::results_topic(one.name)});
      if constexpr (requires { one.resource_name; })
        known.insert({one.resource_name, metadata::own_dead_letter_topic(one.resource_name),
                      metadata::results_topic(one.resource_name)});
      for (const auto& config : one.configs) known.insert(config.value.value_or(""));
    }
  return amended(std::move(permit), [caller, known, results](Response& response) {
    for (Result& result : response.*results)
      if (result.error_message) hide_topics_in_text(*caller, known, *result.error_message);
  });
}

// Of each topic or group, or of the cluster.
template <class Response, class Result, class Request>
Permit<Response> need_for_settings(const CallerRef& caller, Request& request, AclOperation operation,
                                   std::vector<Result> Response::* results) {
  auto permit = take_out(
      request.resources, results,
      [&](const auto& resource) {
        if (resource.resource_type == kTopicResource && may_know_rules(caller, resource)) return true;
        if (resource.resource_type == kTopicResource)
          return caller->may(operation, AclResource::kTopic, resource.resource_name) &&
                 may_deliver(caller, resource);
        if (resource.resource_type == kGroupResource)
          return caller->may(operation, AclResource::kGroup, resource.resource_name);
        return caller->may_cluster(operation);
      },
      [&](const auto& resource) {
        Result refused;
        refused.resource_type = resource.resource_type;
        refused.resource_name = resource.resource_name;
        refused.error_code = resource.resource_type == kTopicResource ? ErrorCode::kTopicAuthorizationFailed
                             : resource.resource_type == kGroupResource
                                 ? ErrorCode::kGroupAuthorizationFailed
                                 : ErrorCode::kClusterAuthorizationFailed;
        refused.error_message = caller->denial();
        return refused;
      });
  return with_discreet_errors(caller, std::move(permit), request.resources, results);
}

}  // namespace

// ---- topics ---------------------------------------------------------------------------------------------

Permit<kafka::CreateTopicsResponse> permit(const CallerRef& caller, kafka::CreateTopicsRequest& request) {
  using Response = kafka::CreateTopicsResponse;
  const bool may_all = caller->may_cluster(AclOperation::kCreate);
  auto permit = take_out(
      request.topics, &Response::topics,
      [&](const auto& topic) {
        return (may_all || caller->may(AclOperation::kCreate, AclResource::kTopic, topic.name)) &&
               may_deliver(caller, topic);
      },
      [&caller, only_checks = request.validate_only](const auto& topic) {
        if (!only_checks) log_refused_creation(topic.name, "a client", caller->denial());
        return refuse_topic<Response::Topic>(caller, topic.name);
      });
  if (permit.refusal) return permit;
  permit.amend = [caller, more = std::move(permit.amend)](Response& response) {
    for (auto& topic : response.topics) {
      if (caller->may(AclOperation::kDescribeConfigs, AclResource::kTopic, topic.name)) continue;
      topic.topic_config_error_code = ErrorCode::kTopicAuthorizationFailed;
      topic.configs.reset();
      topic.num_partitions = -1;
      topic.replication_factor = -1;
    }
    if (more) more(response);
  };
  return with_discreet_errors(caller, std::move(permit), request.topics, &Response::topics);
}

Permit<kafka::DeleteTopicsResponse> permit(const CallerRef& caller, kafka::DeleteTopicsRequest& request) {
  using Response = kafka::DeleteTopicsResponse;
  const auto may_delete = [&](const std::string& name) {
    return caller->may(AclOperation::kDelete, AclResource::kTopic, name);
  };
  const auto discreet = [&](Permit<Response> permitted) {
    return with_discreet_errors(caller, std::move(permitted), request.topics, &Response::responses);
  };
  if (!request.topic_names.empty())  // before version 6
    return discreet(
        take_out(request.topic_names, &Response::responses, may_delete,
                 [&](const std::string& name) { return refuse_topic<Response::Topic>(caller, name); }));
  return discreet(take_out(
      request.topics, &Response::responses,
      [&](const auto& topic) {
        if (topic.name) return may_delete(*topic.name);
        const metadata::Topic* known = caller->cluster().topic(topic.topic_id);
        return known == nullptr || may_delete(known->name);
      },
      [&](const auto& topic) {
        auto refused = refuse_topic<Response::Topic>(caller, topic.name.value_or(""));
        refused.name = topic.name;
        refused.topic_id = topic.topic_id;
        return refused;
      }));
}

Permit<kafka::CreatePartitionsResponse> permit(const CallerRef& caller,
                                               kafka::CreatePartitionsRequest& request) {
  using Response = kafka::CreatePartitionsResponse;
  auto permit =
      take_out(request.topics, &Response::results, may_topic(caller, AclOperation::kAlter),
               [&](const auto& topic) { return refuse_topic<Response::Topic>(caller, topic.name); });
  return with_discreet_errors(caller, std::move(permit), request.topics, &Response::results);
}

Permit<kafka::DeleteRecordsResponse> permit(const CallerRef& caller, kafka::DeleteRecordsRequest& request) {
  using Response = kafka::DeleteRecordsResponse;
  return take_out(
      request.topics, &Response::topics, may_topic(caller, AclOperation::kDelete), [](const auto& topic) {
        Response::Topic refused;
        refused.name = topic.name;
        for (const auto& partition : topic.partitions)
          refused.partitions.push_back({partition.partition_index, -1, ErrorCode::kTopicAuthorizationFailed});
        return refused;
      });
}

// ---- settings -------------------------------------------------------------------------------------------

Permit<kafka::DescribeConfigsResponse> permit(const CallerRef& caller,
                                              kafka::DescribeConfigsRequest& request) {
  using Response = kafka::DescribeConfigsResponse;
  return amended(need_for_settings(caller, request, AclOperation::kDescribeConfigs, &Response::results),
                 [caller](Response& response) {
                   for (auto& result : response.results)
                     for (auto& config : result.configs) {
                       if (!config.value) continue;
                       std::string shown =
                           shown_setting(*caller, result.resource_name, config.name, *config.value);
                       if (shown == *config.value) continue;
                       config.value = std::move(shown);
                       config.synonyms.clear();
                     }
                 });
}
Permit<kafka::AlterConfigsResponse> permit(const CallerRef& caller, kafka::AlterConfigsRequest& request) {
  return need_for_settings(caller, request, AclOperation::kAlterConfigs,
                           &kafka::AlterConfigsResponse::responses);
}
Permit<kafka::IncrementalAlterConfigsResponse> permit(const CallerRef& caller,
                                                      kafka::IncrementalAlterConfigsRequest& request) {
  return need_for_settings(caller, request, AclOperation::kAlterConfigs,
                           &kafka::IncrementalAlterConfigsResponse::responses);
}

// ---- the cluster ----------------------------------------------------------------------------------------

Permit<kafka::DescribeClusterResponse> permit(const CallerRef& caller, kafka::DescribeClusterRequest&) {
  return {.amend = [caller](kafka::DescribeClusterResponse& response) {
    if (response.cluster_authorized_operations != std::numeric_limits<std::int32_t>::min())
      response.cluster_authorized_operations = caller->allowed(response.cluster_authorized_operations,
                                                               AclResource::kCluster, metadata::kClusterName);
  }};
}

#define KONTIKI_NEEDS_CLUSTER(name, operation)                                           \
  Permit<kafka::name##Response> permit(const CallerRef& caller, kafka::name##Request&) { \
    return need_cluster<kafka::name##Response>(caller, AclOperation::operation);         \
  }
KONTIKI_NEEDS_CLUSTER(AlterPartitionReassignments, kAlter)
KONTIKI_NEEDS_CLUSTER(DescribeQuorum, kDescribe)
KONTIKI_NEEDS_CLUSTER(UnregisterBroker, kAlter)
KONTIKI_NEEDS_CLUSTER(DescribeClientQuotas, kDescribeConfigs)
KONTIKI_NEEDS_CLUSTER(DescribeClients, kDescribe)
KONTIKI_NEEDS_CLUSTER(DescribeUserScramCredentials, kDescribe)
#undef KONTIKI_NEEDS_CLUSTER

Permit<kafka::ListPartitionReassignmentsResponse> permit(const CallerRef& caller,
                                                         kafka::ListPartitionReassignmentsRequest&) {
  using Response = kafka::ListPartitionReassignmentsResponse;
  return amended(need_cluster<Response>(caller, AclOperation::kDescribe), [caller](Response& response) {
    drop_hidden(*caller, response.topics, &Response::Topic::name);
  });
}

Permit<kafka::DescribeLogDirsResponse> permit(const CallerRef& caller, kafka::DescribeLogDirsRequest&) {
  using Response = kafka::DescribeLogDirsResponse;
  return amended(need_cluster<Response>(caller, AclOperation::kDescribe), [caller](Response& response) {
    for (auto& folder : response.results) drop_hidden(*caller, folder.topics, &Response::Topic::name);
  });
}

// A user who may change the rules needs all of them, and can grant itself each right.
Permit<kafka::DescribeAclsResponse> permit(const CallerRef& caller, kafka::DescribeAclsRequest&) {
  using Response = kafka::DescribeAclsResponse;
  return amended(need_cluster<Response>(caller, AclOperation::kDescribe), [caller](Response& response) {
    if (caller->may_cluster(AclOperation::kAlter)) return;
    const std::size_t hidden = std::erase_if(response.resources, [&](const auto& one) {
      const auto resource = static_cast<AclResource>(one.resource_type);
      if (resource == AclResource::kGroup) return is_group_of_hidden_topic(*caller, one.resource_name);
      return resource == AclResource::kTopic && one.resource_name != metadata::kAnyName &&
             hides_topic(*caller, one.resource_name);
    });
    // Nothing else tells a user with a rule for all topics that some are denied to it. A backup has to know that.
    if (hidden > 0 && caller->may(AclOperation::kDescribe, AclResource::kTopic, metadata::kAnyName))
      response.error_message = "The rules for topics that are denied to this user are left out.";
  });
}

Permit<kafka::ElectLeadersResponse> permit(const CallerRef& caller, kafka::ElectLeadersRequest& request) {
  using Response = kafka::ElectLeadersResponse;
  auto permit = need_cluster<Response>(caller, AclOperation::kAlter);
  if (!request.topic_partitions)
    return amended(std::move(permit), [caller](Response& response) {
      drop_hidden(*caller, response.replica_election_results, &Response::Topic::topic);
    });
  if (!permit.refusal) return permit;
  for (const auto& topic : *request.topic_partitions) {  // version 0 has no other place for it
    auto& refused = permit.refusal->replica_election_results.emplace_back();
    refused.topic = topic.topic;
    for (const std::int32_t partition : topic.partitions)
      refused.partition_result.push_back(
          {partition, ErrorCode::kClusterAuthorizationFailed, caller->denial()});
  }
  return permit;
}

Permit<kafka::WriteTxnMarkersResponse> permit(const CallerRef& caller,
                                              kafka::WriteTxnMarkersRequest& request) {
  Permit<kafka::WriteTxnMarkersResponse> permit;
  if (caller->may_cluster(AclOperation::kAlter)) return permit;
  auto& refusal = permit.refusal.emplace();
  for (const auto& marker : request.markers) {
    refusal.markers.push_back({marker.producer_id, {}});
    for (const auto& topic : marker.topics) {
      auto& refused = refusal.markers.back().topics.emplace_back();
      refused.name = topic.name;
      for (const std::int32_t partition : topic.partition_indexes)
        refused.partitions.push_back({partition, ErrorCode::kClusterAuthorizationFailed});
    }
  }
  return permit;
}

// ---- users and what they may do -------------------------------------------------------------------------

Permit<kafka::AlterClientQuotasResponse> permit(const CallerRef& caller,
                                                kafka::AlterClientQuotasRequest& request) {
  Permit<kafka::AlterClientQuotasResponse> permit;
  if (caller->may_cluster(AclOperation::kAlterConfigs)) return permit;
  auto& entries = permit.refusal.emplace().entries;
  for (const auto& entry : request.entries) {
    auto& refused = entries.emplace_back();
    refused.error_code = ErrorCode::kClusterAuthorizationFailed;
    refused.error_message = caller->denial();
    for (const auto& entity : entry.entity)
      refused.entity.push_back({entity.entity_type, entity.entity_name});
  }
  return permit;
}

Permit<kafka::AlterUserScramCredentialsResponse> permit(const CallerRef& caller,
                                                        kafka::AlterUserScramCredentialsRequest& request) {
  Permit<kafka::AlterUserScramCredentialsResponse> permit;
  if (caller->may_cluster(AclOperation::kAlter)) return permit;
  std::set<std::string> users;
  for (const auto& deletion : request.deletions) users.insert(deletion.name);
  for (const auto& upsertion : request.upsertions) users.insert(upsertion.name);
  auto& results = permit.refusal.emplace().results;
  for (const std::string& user : users)
    results.push_back({user, ErrorCode::kClusterAuthorizationFailed, caller->denial()});
  return permit;
}

// A key of a user of --users would give the caller all rights of that user, whatever the rules say.
Permit<kafka::AccessKeysResponse> permit(const CallerRef& caller, kafka::AccessKeysRequest& request) {
  const bool lists = request.action == kafka::AccessKeysRequest::kList;
  Permit<kafka::AccessKeysResponse> permit;
  if (!caller->may_cluster(lists ? AclOperation::kDescribe : AclOperation::kAlter))
    permit.refusal = {ErrorCode::kClusterAuthorizationFailed, caller->denial()};
  else if (request.action == kafka::AccessKeysRequest::kAdd &&
           !caller->cluster().users().contains(request.user))
    permit.refusal = {
        ErrorCode::kClusterAuthorizationFailed,
        "Only a user of --users has the right to add a key for a user that the cluster does not store."};
  return permit;
}

Permit<kafka::CreateAclsResponse> permit(const CallerRef& caller, kafka::CreateAclsRequest& request) {
  Permit<kafka::CreateAclsResponse> permit;
  if (!caller->may_cluster(AclOperation::kAlter))
    permit.refusal.emplace().results.assign(request.creations.size(),
                                            {ErrorCode::kClusterAuthorizationFailed, caller->denial()});
  return permit;
}

Permit<kafka::DeleteAclsResponse> permit(const CallerRef& caller, kafka::DeleteAclsRequest& request) {
  Permit<kafka::DeleteAclsResponse> permit;
  if (!caller->may_cluster(AclOperation::kAlter))
    permit.refusal.emplace().filter_results.assign(
        request.filters.size(), {ErrorCode::kClusterAuthorizationFailed, caller->denial(), {}});
  return permit;
}

}  // namespace kontiki::broker
