#include "client/records/key_router.h"

#include "client/connection/client_config.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/describe_configs.h"
#include "metadata/key_partitioner.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

namespace kontiki::client {
namespace {

constexpr std::chrono::seconds kKeyRuleLifetime{30};

bool has_no_settings(RawConnection& broker) {
  const auto answer = broker.call(kafka::ApiVersionsRequest{}, 0);
  return answer && std::ranges::none_of(answer->api_keys, [](const auto& api) {
           return static_cast<kafka::ApiKey>(api.api_key) == kafka::ApiKey::kDescribeConfigs;
         });
}

}  // namespace

KeyRouter::KeyRouter(Client& client, TopicInfo topic, std::FILE* err)
    : routes_(client, err),
      topic_(std::move(topic)),
      is_overruled_(std::ranges::any_of(client_config().settings, [](const auto& setting) {
        return setting.first == "partitioner" || setting.first == "topic.partitioner";
      })) {}

Answered KeyRouter::read_rule(const BrokerInfo& broker) {
  using kafka::ErrorCode;
  constexpr std::int8_t kOfTopic = 2;
  kafka::DescribeConfigsRequest request;
  request.resources.push_back({kOfTopic, topic_.name, std::vector{std::string(metadata::kKeyPartitioner)}});
  const auto answer = routes_.to(broker).call(request, 1);
  if (!answer || answer->results.empty())
    return has_no_settings(routes_.to(broker)) ? Answered(ErrorCode::kNone) : std::nullopt;
  const auto& result = answer->results.front();
  // Only a cluster without the setting refuses a writer: Kafka, or an older Kontiki.
  if (result.error_code == ErrorCode::kTopicAuthorizationFailed) return ErrorCode::kNone;
  // The topic may be so new that this broker does not have it yet.
  if (result.error_code == ErrorCode::kUnknownTopicOrPartition) return ErrorCode::kRequestTimedOut;
  for (const auto& config : result.configs)
    if (config.name == metadata::kKeyPartitioner)
      partitioner_ = kafka::partitioner_named(config.value.value_or(""));
  return result.error_code;
}

// It asks once. The known rule stays while the cluster does not answer, so that an outage ends no producer.
void KeyRouter::refresh() {
  auto topic = routes_.client().topic(topic_.name);
  if (!topic) return;
  topic_ = std::move(*topic);
  for (const BrokerInfo& broker : routes_.client().known_brokers())
    if (read_rule(broker) == kafka::ErrorCode::kNone) return;
}

Outcome<std::int32_t> KeyRouter::partition_of(std::string_view key) {
  if (is_overruled_) return -1;
  if (!asked_at_) {
    const auto read =
        routes_.at_any_broker(fmt::format("read {} of topic '{}'", metadata::kKeyPartitioner, topic_.name),
                              [this](const BrokerInfo& broker) { return read_rule(broker); });
    if (!read) return unexpected(read.error());
    asked_at_ = SteadyClock::now();
  } else if (SteadyClock::now() - *asked_at_ > kKeyRuleLifetime) {
    refresh();
    asked_at_ = SteadyClock::now();
  }
  return partitioner_ ? kafka::partition_of_key(*partitioner_, as_bytes(key), topic_.partitions.size()) : -1;
}

}  // namespace kontiki::client
