// The rights to produce, to consume and to look up topics.
#include "broker/admin/config_entries.h"
#include "broker/api/permits/permit_parts.h"
#include "broker/api/records/produce_run.h"
#include "kafka/messages/add_offsets_to_txn.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/describe_producers.h"
#include "kafka/messages/describe_topic_partitions.h"
#include "kafka/messages/describe_transactions.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/fetch.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/list_transactions.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/offset_for_leader_epoch.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/sasl_authenticate.h"
#include "kafka/messages/sasl_handshake.h"
#include "kafka/messages/txn_offset_commit.h"
#include "metadata/cluster.h"
#include "metadata/queues.h"
#include "metadata/settings/unfinished_restore.h"
#include "model/marked_batch.h"
#include "model/record_batch.h"

#include <limits>
#include <set>

namespace kontiki::broker {
namespace {

constexpr std::int32_t kNotAsked = std::numeric_limits<std::int32_t>::min();  // for authorized operations

// Metadata and DescribeTopicPartitions show topics alike.
template <class Topic>
void show_operations(const Caller& caller, Topic& topic) {
  if (topic.topic_authorized_operations != kNotAsked)
    topic.topic_authorized_operations =
        caller.allowed(topic.topic_authorized_operations, AclResource::kTopic, topic.name.value_or(""));
}

}  // namespace

Permit<kafka::ApiVersionsResponse> permit(const CallerRef&, kafka::ApiVersionsRequest&) {
  return {};
}
Permit<kafka::SaslHandshakeResponse> permit(const CallerRef&, kafka::SaslHandshakeRequest&) {
  return {};
}
Permit<kafka::SaslAuthenticateResponse> permit(const CallerRef&, kafka::SaslAuthenticateRequest&) {
  return {};
}

// ---- producing ------------------------------------------------------------------------------------------

namespace {

// Of a transaction that the request does not name.
bool has_transactional(const kafka::ProduceRequest& request) {
  for (const auto& topic : request.topic_data)
    for (const auto& partition : topic.partition_data) {
      const auto batch = RecordBatchView::parse(partition.records ? partition.records->bytes() : Bytes());
      if (batch && batch->is_transactional()) return true;
    }
  return false;
}

// The jobs of a restored batch may bring finished steps. A restore and a merge have this right anyway.
bool may_restore_if_marked(const Caller& caller, const auto& topic) {
  const auto is_marked = [](const auto& partition) {
    const auto batch = RecordBatchView::parse(partition.records ? partition.records->bytes() : Bytes());
    return batch && has_restored_redrives(*batch);
  };
  if (std::ranges::none_of(topic.partition_data, is_marked)) return true;
  const metadata::Topic* known = caller.cluster().topic(topic.name);
  const bool takes_steps = known != nullptr && (metadata::is_queue(known->configs) ||
                                                metadata::has_loading_settings(known->configs));
  return !takes_steps || caller.may(AclOperation::kAlterConfigs, AclResource::kTopic, topic.name);
}

}  // namespace

Permit<kafka::ProduceResponse> permit(const CallerRef& caller, kafka::ProduceRequest& request) {
  using Response = kafka::ProduceResponse;
  if (is_far_too_wide(request, caller->cluster())) return {};  // the handler ends the connection
  const bool may_transact =
      request.transactional_id
          ? caller->may(AclOperation::kWrite, AclResource::kTransactionalId, *request.transactional_id)
          : !has_transactional(request);
  const ErrorCode error =
      may_transact ? ErrorCode::kTopicAuthorizationFailed : ErrorCode::kTransactionalIdAuthorizationFailed;
  auto permit = take_out(
      request.topic_data, &Response::responses,
      [&](const auto& topic) {
        return may_transact && may_or_is_unknown(*caller, AclOperation::kWrite, topic.name, topic.topic_id) &&
               may_restore_if_marked(*caller, topic);
      },
      [&](const auto& topic) {
        return refusal_of(topic, error,
                          may_transact || request.transactional_id
                              ? caller->denial(!may_transact || topic.topic_id.is_zero())
                              : "a batch of a transaction needs its transactional id");
      });
  // There is no answer that could say so.
  if (request.acks == 0 && (permit.refusal || permit.amend))
    permit.end = "its user may not write all that it sent, and waits for no answer (acks=0)";
  return permit;
}

Permit<kafka::InitProducerIdResponse> permit(const CallerRef& caller, kafka::InitProducerIdRequest& request) {
  if (request.transactional_id)
    return need_transactional_id<kafka::InitProducerIdResponse>(caller, *request.transactional_id);
  if (caller->may_any(AclOperation::kWrite, AclResource::kTopic)) return {};
  return need_cluster<kafka::InitProducerIdResponse>(caller, AclOperation::kIdempotentWrite);
}

Permit<kafka::AddPartitionsToTxnResponse> permit(const CallerRef& caller,
                                                 kafka::AddPartitionsToTxnRequest& request) {
  const bool may_transact =
      caller->may(AclOperation::kWrite, AclResource::kTransactionalId, request.transactional_id);
  const auto may_write = may_topic(caller, AclOperation::kWrite);
  if (may_transact && std::ranges::all_of(request.topics, may_write)) return {};
  // All of them or none.
  Permit<kafka::AddPartitionsToTxnResponse> permit;
  auto& results = permit.refusal.emplace().results;
  for (const auto& topic : request.topics) {
    ErrorCode error = ErrorCode::kTransactionalIdAuthorizationFailed;
    if (may_transact)
      error = may_write(topic) ? ErrorCode::kOperationNotAttempted : ErrorCode::kTopicAuthorizationFailed;
    auto& refused = results.emplace_back();
    refused.name = topic.name;
    for (const std::int32_t partition : topic.partitions)
      refused.results_by_partition.push_back({partition, error});
  }
  return permit;
}

Permit<kafka::AddOffsetsToTxnResponse> permit(const CallerRef& caller,
                                              kafka::AddOffsetsToTxnRequest& request) {
  auto permit = need_transactional_id<kafka::AddOffsetsToTxnResponse>(caller, request.transactional_id);
  if (permit.refusal) return permit;
  return need_group<kafka::AddOffsetsToTxnResponse>(caller, AclOperation::kRead, request.group_id);
}

Permit<kafka::EndTxnResponse> permit(const CallerRef& caller, kafka::EndTxnRequest& request) {
  return need_transactional_id<kafka::EndTxnResponse>(caller, request.transactional_id);
}

Permit<kafka::TxnOffsetCommitResponse> permit(const CallerRef& caller,
                                              kafka::TxnOffsetCommitRequest& request) {
  using Response = kafka::TxnOffsetCommitResponse;
  ErrorCode error = ErrorCode::kNone;
  if (!caller->may(AclOperation::kRead, AclResource::kGroup, request.group_id))
    error = ErrorCode::kGroupAuthorizationFailed;
  if (!caller->may(AclOperation::kWrite, AclResource::kTransactionalId, request.transactional_id))
    error = ErrorCode::kTransactionalIdAuthorizationFailed;
  return take_out(
      request.topics, &Response::topics,
      [&](const auto& topic) {
        return error == ErrorCode::kNone && caller->may(AclOperation::kRead, AclResource::kTopic, topic.name);
      },
      [error](const auto& topic) {
        Response::Topic refused;
        refused.name = topic.name;
        for (const auto& partition : topic.partitions)
          refused.partitions.push_back({partition.partition_index, error == ErrorCode::kNone
                                                                       ? ErrorCode::kTopicAuthorizationFailed
                                                                       : error});
        return refused;
      });
}

// ---- consuming ------------------------------------------------------------------------------------------

Permit<kafka::FetchResponse> permit(const CallerRef& caller, kafka::FetchRequest& request) {
  using Response = kafka::FetchResponse;
  // Without a session every request names what it wants, and is looked at anew.
  request.session_id = 0;
  request.session_epoch = -1;
  request.forgotten_topics_data.clear();
  return take_out(
      request.topics, &Response::responses,
      [&](const auto& topic) {
        return may_or_is_unknown(*caller, AclOperation::kRead, topic.topic, topic.topic_id);
      },
      [](const auto& topic) {
        Response::Topic refused;
        refused.topic = topic.topic;
        refused.topic_id = topic.topic_id;
        for (const auto& partition : topic.partitions) {
          auto& answered = refused.partitions.emplace_back();
          answered.partition_index = partition.partition;
          answered.error_code = ErrorCode::kTopicAuthorizationFailed;
          answered.high_watermark = -1;
        }
        return refused;
      });
}

Permit<kafka::ListOffsetsResponse> permit(const CallerRef& caller, kafka::ListOffsetsRequest& request) {
  using Response = kafka::ListOffsetsResponse;
  return take_out(request.topics, &Response::topics, may_topic(caller, AclOperation::kDescribe),
                  [](const auto& topic) {
                    Response::Topic refused;
                    refused.name = topic.name;
                    for (const auto& partition : topic.partitions) {
                      auto& answered = refused.partitions.emplace_back();
                      answered.partition_index = partition.partition_index;
                      answered.error_code = ErrorCode::kTopicAuthorizationFailed;
                    }
                    return refused;
                  });
}

Permit<kafka::OffsetForLeaderEpochResponse> permit(const CallerRef& caller,
                                                   kafka::OffsetForLeaderEpochRequest& request) {
  using Response = kafka::OffsetForLeaderEpochResponse;
  return take_out(
      request.topics, &Response::topics,
      [&](const auto& topic) {
        return caller->may(AclOperation::kDescribe, AclResource::kTopic, topic.topic);
      },
      [](const auto& topic) {
        Response::Topic refused;
        refused.topic = topic.topic;
        for (const auto& partition : topic.partitions) {
          auto& answered = refused.partitions.emplace_back();
          answered.partition = partition.partition;
          answered.error_code = ErrorCode::kTopicAuthorizationFailed;
        }
        return refused;
      });
}

// ---- looking for topics ---------------------------------------------------------------------------------

namespace {

// Of a topic that the user may not know of it is told no more than it said itself.
void hide(kafka::MetadataResponse::Topic& topic, bool by_id) {
  topic.error_code = ErrorCode::kTopicAuthorizationFailed;
  if (by_id) topic.name.reset();
  if (!by_id) topic.topic_id = {};
  topic.is_internal = false;
  topic.partitions.clear();
  topic.topic_authorized_operations = kNotAsked;
}

}  // namespace

Permit<kafka::MetadataResponse> permit(const CallerRef& caller, kafka::MetadataRequest& request) {
  using Topic = kafka::MetadataResponse::Topic;
  const auto may_see = [caller](const std::string& name) {
    return caller->may(AclOperation::kDescribe, AclResource::kTopic, name);
  };
  const auto may_create = [&](const std::string& name) {
    return caller->may_cluster(AclOperation::kCreate) ||
           caller->may(AclOperation::kCreate, AclResource::kTopic, name);
  };
  const bool wants_all = !request.topics || request.topics->empty();
  std::vector<Topic> refused;
  std::set<Uuid> ids;
  if (!wants_all) {
    auto& wanted = *request.topics;
    for (const auto& topic : wanted)
      if (!topic.topic_id.is_zero()) ids.insert(topic.topic_id);
    std::erase_if(wanted, [&](const auto& topic) {
      if (!topic.name || !topic.topic_id.is_zero()) return false;
      const bool would_create = request.allow_auto_topic_creation && caller->would_create(*topic.name);
      if (may_see(*topic.name) && (!would_create || may_create(*topic.name))) return false;
      refused.emplace_back().name = topic.name;
      hide(refused.back(), false);
      return true;
    });
    // An empty list would ask for all topics, or for none, by its version: one that cannot be there stands in
    // it.
    if (wanted.empty()) {
      wanted.push_back({.topic_id = {}, .name = std::string()});
      request.allow_auto_topic_creation = false;
    }
  }
  return {.amend = [caller, may_see, wants_all, ids, refused](kafka::MetadataResponse& response) {
    std::erase_if(response.topics, [&](Topic& topic) {
      const std::string name = topic.name.value_or("");
      if (name.empty()) return topic.topic_id.is_zero();  // our own, see above
      if (!may_see(name)) {
        if (wants_all) return true;
        hide(topic, ids.contains(topic.topic_id));
      }
      show_operations(*caller, topic);
      return false;
    });
    std::ranges::copy(refused, std::back_inserter(response.topics));
    if (response.cluster_authorized_operations != kNotAsked)
      response.cluster_authorized_operations = caller->allowed(response.cluster_authorized_operations,
                                                               AclResource::kCluster, metadata::kClusterName);
  }};
}

Permit<kafka::DescribeTopicPartitionsResponse> permit(const CallerRef& caller,
                                                      kafka::DescribeTopicPartitionsRequest& request) {
  using Response = kafka::DescribeTopicPartitionsResponse;
  Permit<Response> permit;
  if (request.topics
          .empty()) {  // all of them: so that pages are full, and the next one begins with no secret
    const std::size_t limit =
        static_cast<std::size_t>(std::clamp(request.response_partition_limit, 1, kDescribedPartitionsMax));
    const auto& topics = caller->cluster().topics();
    auto at = topics.lower_bound(request.cursor ? request.cursor->topic_name : std::string());
    for (; at != topics.end() && request.topics.size() <= limit; ++at)
      if (caller->may(AclOperation::kDescribe, AclResource::kTopic, at->first))
        request.topics.emplace_back().name = at->first;
    if (request.topics.empty()) return {.refusal = Response()};
  } else {
    permit = take_out(request.topics, &Response::topics, may_topic(caller, AclOperation::kDescribe),
                      [](const auto& topic) {
                        Response::Topic refused;
                        refused.name = topic.name;
                        refused.error_code = ErrorCode::kTopicAuthorizationFailed;
                        return refused;
                      });
    if (permit.refusal) return permit;
  }
  permit.amend = [caller, more = std::move(permit.amend)](Response& response) {
    for (auto& topic : response.topics) show_operations(*caller, topic);
    if (more) more(response);
  };
  return permit;
}

Permit<kafka::DescribeProducersResponse> permit(const CallerRef& caller,
                                                kafka::DescribeProducersRequest& request) {
  using Response = kafka::DescribeProducersResponse;
  return take_out(
      request.topics, &Response::topics, may_topic(caller, AclOperation::kRead), [&](const auto& topic) {
        Response::Topic refused;
        refused.name = topic.name;
        const std::set<std::int32_t> numbers(topic.partition_indexes.begin(), topic.partition_indexes.end());
        for (const std::int32_t partition : numbers) {
          auto& answered = refused.partitions.emplace_back();
          answered.partition_index = partition;
          answered.error_message = caller->denial();
          answered.error_code = ErrorCode::kTopicAuthorizationFailed;
        }
        return refused;
      });
}

// ---- looking at transactions ----------------------------------------------------------------------------

Permit<kafka::DescribeTransactionsResponse> permit(const CallerRef& caller,
                                                   kafka::DescribeTransactionsRequest& request) {
  using Response = kafka::DescribeTransactionsResponse;
  auto permit = take_out(
      request.transactional_ids, &Response::transaction_states,
      [&](const std::string& id) {
        return caller->may(AclOperation::kDescribe, AclResource::kTransactionalId, id);
      },
      [](const std::string& id) {
        Response::Transaction refused;
        refused.transactional_id = id;
        refused.error_code = ErrorCode::kTransactionalIdAuthorizationFailed;
        return refused;
      });
  if (permit.refusal) return permit;
  permit.amend = [caller, more = std::move(permit.amend)](Response& response) {
    for (auto& transaction : response.transaction_states)
      std::erase_if(transaction.topics, [&](const auto& topic) {
        return !caller->may(AclOperation::kDescribe, AclResource::kTopic, topic.topic);
      });
    if (more) more(response);
  };
  return permit;
}

Permit<kafka::ListTransactionsResponse> permit(const CallerRef& caller, kafka::ListTransactionsRequest&) {
  return {.amend = [caller](kafka::ListTransactionsResponse& response) {
    std::erase_if(response.transaction_states, [&](const auto& transaction) {
      return !caller->may(AclOperation::kDescribe, AclResource::kTransactionalId,
                          transaction.transactional_id);
    });
  }};
}

}  // namespace kontiki::broker
