// The operator's pages of a real broker.
#include "broker/broker.h"
#include "broker/cluster/controller.h"
#include "broker/usage_report.h"
#include "http/pages.h"

#include <fmt/format.h>

#include <string>
#include <utility>
#include <vector>

namespace kontiki::http {
namespace {

std::string list_of(const std::vector<env::Address>& addresses) {
  std::string list;
  for (const env::Address& address : addresses) list += (list.empty() ? "" : ", ") + address.text();
  return list;
}

Readiness readiness_of(broker::Broker& broker) {
  // A load balancer must not send clients to two clusters.
  if (const Uuid former = broker.node().founding().former_cluster();
      !former.is_zero() && broker.ready() && broker.shard(0).cluster().nodes().size() == 1)
    return {false, fmt::format("Not ready: this broker has founded a new cluster, but brokers of cluster {} "
                               "have it as their seed. If it has lost its data, start it with --join and an "
                               "empty folder. Otherwise stop those brokers.",
                               former.text())};
  if (broker.ready() && broker.has_caught_up()) return {true, "Ready: this broker serves clients."};
  if (broker.ready())
    return {
        false,
        "Not ready: this broker serves clients, but has replicas that have not caught up with their leaders "
        "since it started. Stop no other broker meanwhile."};
  if (const auto unheard = broker.node().founding().unheard(); !unheard.empty())
    return {
        false,
        fmt::format("Not ready: {} did not answer yet. The first start of a cluster needs all brokers named "
                    "by --seeds.",
                    list_of(unheard))};
  auto& controller = broker.controller();
  if (controller.leader() == kNoNode)
    return {
        false,
        "Not ready: no leader of the cluster's metadata is known. A majority of the brokers that vote on it "
        "must run and reach each other."};
  if (!controller.registered())
    return {false, fmt::format("Not ready: broker {} is not registered in the cluster yet.",
                               broker.options().node_id.value)};
  if (broker.shard(0).cluster().cluster_id().is_zero())
    return {false, "Not ready: the brokers of this new cluster are still registering."};
  if (!broker.shards_open()) return {false, "Not ready: this broker is starting its partitions."};
  return {false, "Not ready: this broker is stopping."};
}

}  // namespace

Views views_of(broker::Broker& broker) {
  Views views;
  views.readiness = [&broker] { return readiness_of(broker); };
  views.collect = [&broker](std::move_only_function<void(broker::Metrics)> done) {
    broker.collect([&broker, done = std::move(done)](broker::Metrics metrics) mutable {
      broker::report_usage(broker.shard(0), [metrics = std::move(metrics),
                                             done = std::move(done)](broker::Usage usage) mutable {
        metrics.usage = std::move(usage);
        done(std::move(metrics));
      });
    });
  };
  return views;
}

}  // namespace kontiki::http
