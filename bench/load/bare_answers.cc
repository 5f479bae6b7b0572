#include "bare_answers.h"

#include "driver.h"
#include "kafka/codec.h"
#include "kafka/messages/add_partitions_to_txn.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/end_txn.h"
#include "kafka/messages/find_coordinator.h"
#include "kafka/messages/init_producer_id.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/produce.h"

#include <utility>

namespace kontiki::bench {
namespace {

template <class Request>
Request decoded(const kafka::RequestHeader& header, const Slice& body) {
  auto request = kafka::decode<Request>(body, header.api_version);
  if (!request) fail(kafka::to_string(request.error()));
  return std::move(*request);
}

template <class Response>
BareAnswers::Answer encoded(const kafka::RequestHeader& header, const Response& response) {
  BareAnswers::Answer answer{header.api_key};
  for (const Slice& piece : kafka::encode_response(header.correlation_id, response, header.api_version))
    answer.frame += piece.text();
  return answer;
}

kafka::ApiVersionsResponse versions() {
  kafka::ApiVersionsResponse response;
  // Fetch must be there for librdkafka to send batches of today's format.
  for (const auto key :
       {kafka::ApiKey::kProduce, kafka::ApiKey::kFetch, kafka::ApiKey::kMetadata, kafka::ApiKey::kApiVersions,
        kafka::ApiKey::kFindCoordinator, kafka::ApiKey::kInitProducerId, kafka::ApiKey::kAddPartitionsToTxn,
        kafka::ApiKey::kEndTxn}) {
    const auto& range = kafka::find_api(key)->advertised;
    // Its topics have no ids.
    const auto max =
        static_cast<std::int16_t>(key == kafka::ApiKey::kProduce ? kafka::kProduceByIdSince - 1 : range.max);
    response.api_keys.push_back({static_cast<std::int16_t>(key), range.min, max});
  }
  return response;
}

kafka::MetadataResponse answer_to(const kafka::MetadataRequest& request, std::uint16_t port,
                                  std::int32_t brokers) {
  kafka::MetadataResponse response;
  for (std::int32_t id = 1; id <= brokers; ++id)
    response.brokers.push_back(
        {.node_id = id, .host = "127.0.0." + std::to_string(id), .port = port, .rack = {}});
  response.controller_id = 1;
  if (!request.topics) return response;
  for (const auto& asked : *request.topics) {
    auto& topic = response.topics.emplace_back();
    topic.name = asked.name;
    for (std::int32_t index = 0; index < BareAnswers::kPartitions; ++index) {
      auto& partition = topic.partitions.emplace_back();
      partition.partition_index = index;
      partition.leader_id = 1 + index % brokers;
      partition.replica_nodes = partition.isr_nodes = {partition.leader_id};
    }
  }
  return response;
}

kafka::ListOffsetsResponse empty_log() {
  kafka::ListOffsetsResponse response;
  response.topics.emplace_back().partitions.emplace_back().offset = 0;
  return response;
}

// Each version has one of the two forms.
kafka::FindCoordinatorResponse coordinator(std::uint16_t port) {
  kafka::FindCoordinatorResponse response;
  auto& listed = response.coordinators.emplace_back();
  response.node_id = listed.node_id = 1;
  response.host = listed.host = "127.0.0.1";
  response.port = listed.port = port;
  return response;
}

kafka::AddPartitionsToTxnResponse answer_to(const kafka::AddPartitionsToTxnRequest& request) {
  kafka::AddPartitionsToTxnResponse response;
  for (const auto& topic : request.topics) {
    auto& answered = response.results.emplace_back();
    answered.name = topic.name;
    for (const std::int32_t partition : topic.partitions)
      answered.results_by_partition.push_back({partition});
  }
  return response;
}

kafka::ProduceResponse answer_to(const kafka::ProduceRequest& request) {
  kafka::ProduceResponse response;
  for (const auto& topic : request.topic_data) {
    auto& answered = response.responses.emplace_back();
    answered.name = topic.name;
    for (const auto& partition : topic.partition_data)
      answered.partition_responses.emplace_back().index = partition.index;
  }
  return response;
}

}  // namespace

std::size_t BareAnswers::frame_bytes(std::string_view received) {
  const auto size = kafka::frame_size(as_bytes(received).first(kafka::kFrameSizeBytes));
  if (!size) fail(kafka::to_string(size.error()));
  return kafka::kFrameSizeBytes + *size;
}

BareAnswers::Answer BareAnswers::to(const Slice& frame) const {
  Slice body;
  const auto header = kafka::parse_header(frame.sub(kafka::kFrameSizeBytes), body);
  if (!header) fail(kafka::to_string(header.error()));
  switch (header->api_key) {
    case kafka::ApiKey::kProduce: {
      const auto request = decoded<kafka::ProduceRequest>(*header, body);
      Answer answer = encoded(*header, answer_to(request));
      answer.partition = static_cast<std::size_t>(request.topic_data.at(0).partition_data.at(0).index);
      return answer;
    }
    case kafka::ApiKey::kEndTxn:
      return encoded(*header, kafka::EndTxnResponse());
    case kafka::ApiKey::kAddPartitionsToTxn:
      return encoded(*header, answer_to(decoded<kafka::AddPartitionsToTxnRequest>(*header, body)));
    case kafka::ApiKey::kInitProducerId:
      return encoded(*header, kafka::InitProducerIdResponse{.producer_id = 1});
    case kafka::ApiKey::kFindCoordinator:
      return encoded(*header, coordinator(port_));
    case kafka::ApiKey::kMetadata:
      return encoded(*header, answer_to(decoded<kafka::MetadataRequest>(*header, body), port_, brokers_));
    case kafka::ApiKey::kListOffsets:
      return encoded(*header, empty_log());
    case kafka::ApiKey::kApiVersions:
      return encoded(*header, versions());
    default:
      fail("the bare program only takes messages, not " + kafka::to_string(header->api_key));
  }
}

}  // namespace kontiki::bench
