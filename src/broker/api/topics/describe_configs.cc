// DescribeConfigs (API key 32): the settings of topics and of this broker.

#include "kafka/messages/describe_configs.h"

#include "broker/admin/admin_error.h"
#include "broker/admin/config_change.h"
#include "broker/admin/config_entries.h"
#include "broker/api/handlers.h"
#include "broker/cluster/cluster_node.h"
#include "broker/shard/shard_context.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

AdminResult<ConfigEntries> describe_topic(const ShardContext& shard, const std::string& name,
                                          const ConfigQuery& query) {
  if (!metadata::is_valid_topic_name(name)) return unexpected(explain(metadata::Error::kInvalidName));
  const auto* topic = shard.cluster().topic(name);
  if (topic == nullptr) return unexpected(explain(metadata::Error::kUnknownTopic));
  metadata::Configs configs = topic->configs;
  // Nothing in it expires by age or size, and that is how Kafka says so.
  if (metadata::is_internal_topic(name)) configs["cleanup.policy"] = "compact";
  return topic_config_entries(configs, query, shard.options());
}

// Only this broker's own: a client asks each broker for its settings. The empty name means the settings that
// were changed for all brokers while they ran.
AdminResult<ConfigEntries> describe_broker(ShardContext& shard, const std::string& name,
                                           const ConfigQuery& query) {
  if (name.empty())
    return cluster_config_entries(shard.cluster().configs_of_broker(metadata::kAllBrokers), query);
  const auto id = broker_named(shard.cluster(), name);
  if (!id) return unexpected(id.error());
  if (*id != shard.self())
    return refused(
        ErrorCode::kInvalidRequest,
        fmt::format("This is broker {}; ask broker {} for its own settings.", shard.self().value, id->value));
  return broker_config_entries(shard.options(), shard.broker().kafka_address(),
                               shard.cluster().nodes().size(), query, shard.cluster().founders());
}

AdminResult<ConfigEntries> describe(ShardContext& shard,
                                    const kafka::DescribeConfigsRequest::Resource& resource,
                                    const ConfigQuery& query) {
  if (resource.resource_type == kTopicResource) return describe_topic(shard, resource.resource_name, query);
  if (resource.resource_type == kBrokerResource) return describe_broker(shard, resource.resource_name, query);
  if (resource.resource_type == kGroupResource)
    return group_config_entries(shard.cluster().configs_of_group(resource.resource_name), query,
                                shard.options());
  return refused(
      ErrorCode::kInvalidRequest,
      fmt::format("Resources of type {} have no settings here; topics (2), brokers (4) and groups (32) have.",
                  resource.resource_type));
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeConfigsRequest request,
            Respond<kafka::DescribeConfigsResponse> respond) {
  kafka::DescribeConfigsResponse response;
  // Each resource once, however often it is named: its settings are much larger than its name.
  std::set<std::pair<std::int8_t, std::string>> seen;
  for (auto& resource : request.resources) {
    if (!seen.emplace(resource.resource_type, resource.resource_name).second) continue;
    auto& result = response.results.emplace_back();
    result.resource_type = resource.resource_type;
    result.resource_name = resource.resource_name;
    const ConfigQuery query{.names = std::move(resource.configuration_keys),
                            .synonyms = request.include_synonyms,
                            .documentation = request.include_documentation};
    auto entries = describe(context.shard, resource, query);
    if (entries) {
      result.configs = std::move(*entries);
    } else {
      result.error_code = entries.error().code;
      result.error_message = entries.error().message;
    }
    context.shard.count_error(result.error_code);
  }
  respond(response);
}

}  // namespace kontiki::broker
