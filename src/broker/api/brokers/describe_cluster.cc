// DescribeCluster (API key 60): the cluster's id, its brokers, and where administrative requests go.

#include "kafka/messages/describe_cluster.h"

#include "broker/api/handlers.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/level_keeper.h"
#include "broker/shard/shard_context.h"

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

constexpr std::int8_t kBrokers = 1;
constexpr std::int8_t kControllers = 2;

void show_node(const metadata::Node& node, metadata::Listener listener, bool is_fenced,
               kafka::DescribeClusterResponse& response) {
  auto& broker = response.brokers.emplace_back();
  broker.broker_id = node.id.value;
  const auto [host, port] = node.endpoint(listener);
  broker.host = host;
  broker.port = port;
  if (!node.rack.empty()) broker.rack = node.rack;
  broker.is_fenced = is_fenced;
}

// Shard 0 knows the brokers' offers.
void respond_with_level(ShardContext& home, kafka::DescribeClusterResponse response,
                        Respond<kafka::DescribeClusterResponse> respond) {
  home.to_shard(0, [from = home.number(), response = std::move(response),
                    respond = std::move(respond)](ShardContext& first) mutable {
    response.feature_level = static_cast<std::int32_t>(first.cluster().level());
    for (const auto& [broker, offered] : first.broker().level_keeper().holders())
      response.level_holders.push_back({broker.value, offered ? static_cast<std::int32_t>(*offered) : -1});
    first.to_shard(from, [response = std::move(response),
                          respond = std::move(respond)](ShardContext&) mutable { respond(response); });
  });
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeClusterRequest request,
            Respond<kafka::DescribeClusterResponse> respond) {
  kafka::DescribeClusterResponse response;
  response.endpoint_type = request.endpoint_type;
  if (request.endpoint_type != kBrokers) {
    const bool is_known = request.endpoint_type == kControllers;
    response.error_code = is_known ? ErrorCode::kMismatchedEndpointType : ErrorCode::kUnsupportedEndpointType;
    response.error_message = "This endpoint describes only brokers: Kontiki has no separate controllers.";
    context.shard.count_error(response.error_code);
    return respond(response);
  }
  const auto view = view_of(context.shard);
  response.cluster_id = view.cluster_id().value_or("");
  response.controller_id = view.controller().value;
  for (const auto& [id, node] : view.cluster.nodes()) {
    const bool is_fenced = !view.is_alive(id);
    if (!is_fenced || request.include_fenced_brokers)
      show_node(node, respond.listener(), is_fenced, response);
  }
  if (request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = kClusterOperations;
  if (const auto& report = context.shard.options().access.report_keys;
      report && request.include_feature_level)
    for (const sasl::KeysReport& provider : report())
      if (provider.keys == 0) response.keyless_issuers.push_back(provider.issuer);
  if (request.include_feature_level)
    return respond_with_level(context.shard, std::move(response), std::move(respond));
  respond(response);
}

}  // namespace kontiki::broker
