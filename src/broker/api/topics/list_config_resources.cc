// ListConfigResources (API key 74): the names of what has settings: topics, brokers, and the groups that were given
// some.

#include "kafka/messages/list_config_resources.h"

#include "broker/admin/config_change.h"
#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"

#include <set>
#include <string>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::ListConfigResourcesRequest request,
            Respond<kafka::ListConfigResourcesResponse> respond) {
  const metadata::Cluster& cluster = context.shard.cluster();
  // Version 0 asks for the metrics of clients, which have no settings here.
  constexpr std::int8_t kClientMetrics = 16;
  std::set<std::int8_t> types(request.resource_types.begin(), request.resource_types.end());
  if (context.version() == 0) types = {kClientMetrics};
  if (types.empty()) types = {kTopicResource, kBrokerResource, kGroupResource};
  kafka::ListConfigResourcesResponse response;
  const auto add = [&](std::string name, std::int8_t type) {
    response.config_resources.push_back({std::move(name), type});
  };
  if (types.contains(kTopicResource))
    for (const auto& [name, topic] : cluster.topics()) add(name, kTopicResource);
  if (types.contains(kBrokerResource))
    for (const auto& [id, node] : cluster.nodes()) add(std::to_string(id.value), kBrokerResource);
  if (types.contains(kGroupResource))
    for (const auto& [name, configs] : cluster.group_configs()) add(name, kGroupResource);
  respond(response);
}

}  // namespace kontiki::broker
