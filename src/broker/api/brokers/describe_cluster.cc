// DescribeCluster (API key 60): the cluster's id, its brokers, and where administrative requests go.

#include "kafka/messages/describe_cluster.h"

#include "broker/api/handlers.h"
#include "broker/api/shown_findings.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/health/status_board.h"
#include "broker/cluster/level_keeper.h"
#include "broker/cluster/links/redial.h"
#include "broker/shard/shard_context.h"

#include <memory>
#include <utility>
#include <vector>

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

void add_feature_level(ShardContext& first, kafka::DescribeClusterResponse& response) {
  response.feature_level = static_cast<std::int32_t>(first.cluster().level());
  for (const auto& [broker, offered] : first.broker().level_keeper().holders())
    response.level_holders.push_back({broker.value, offered ? static_cast<std::int32_t>(*offered) : -1});
}

bool wants_findings(const kafka::DescribeClusterRequest& request) {
  return request.findings != kafka::DescribeClusterRequest::kNoFindings || request.redialled_broker >= 0;
}

void ask_findings(ShardContext& first, const kafka::DescribeClusterRequest& request, HealthDone done) {
  if (!wants_findings(request)) return done({});
  if (request.redialled_broker >= 0) return redial(first, NodeId(request.redialled_broker), std::move(done));
  if (request.findings == kafka::DescribeClusterRequest::kOwnFindings)
    return done(first.broker().status_board().own_status().findings);
  ask_health(first, std::move(done));
}

// Shard 0 knows the brokers' offers and their status. The caller is used only at home.
void respond_with_state(ShardContext& home, const kafka::DescribeClusterRequest& request, CallerRef caller,
                        kafka::DescribeClusterResponse response,
                        Respond<kafka::DescribeClusterResponse> respond) {
  struct Answering {
    CallerRef caller;
    kafka::DescribeClusterResponse response;
    Respond<kafka::DescribeClusterResponse> respond;
  };
  auto answering =
      std::make_unique<Answering>(Answering{std::move(caller), std::move(response), std::move(respond)});
  home.to_shard(
      0, [from = home.number(), request, answering = std::move(answering)](ShardContext& first) mutable {
        if (request.include_feature_level) add_feature_level(first, answering->response);
        if (wants_findings(request))
          answering->response.reached_brokers =
              static_cast<std::int32_t>(first.broker().status_board().reached().size());
        ask_findings(
            first, request,
            [&first, from, answering = std::move(answering)](std::vector<ReportedFinding> found) mutable {
              first.to_shard(
                  from, [answering = std::move(answering), found = std::move(found)](ShardContext&) mutable {
                    answering->response.findings = shown_findings(std::move(found), answering->caller);
                    answering->respond(answering->response);
                  });
            });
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
  for (auto& broker : response.brokers) {
    broker.is_gone = request.include_feature_level && view.cluster.is_gone(NodeId(broker.broker_id));
    broker.is_drained = request.include_feature_level && view.cluster.is_drained(NodeId(broker.broker_id));
  }
  if (request.include_cluster_authorized_operations)
    response.cluster_authorized_operations = kClusterOperations;
  if (const auto& report = context.shard.options().access.report_keys;
      report && request.include_feature_level)
    for (const sasl::KeysReport& provider : report())
      if (provider.keys == 0) response.keyless_issuers.push_back(provider.issuer);
  if (wants_findings(request) && context.caller != nullptr &&
      !context.caller->may_cluster(metadata::AclOperation::kDescribe)) {
    request.findings = kafka::DescribeClusterRequest::kNoFindings;
    request.redialled_broker = -1;
  }
  if (request.include_feature_level || wants_findings(request))
    return respond_with_state(context.shard, request, context.caller, std::move(response),
                              std::move(respond));
  respond(response);
}

}  // namespace kontiki::broker
