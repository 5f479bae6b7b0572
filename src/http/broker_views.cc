// The operator's pages of a real broker.
#include "broker/broker.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/health/health.h"
#include "broker/usage_report.h"
#include "http/pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <tuple>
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
  if (broker.shard(0).raft().hangs())
    return {false,
            "Not ready: the disk of this broker hangs. A file operation or a shard has been stuck for 10 s."};
  if (const std::string hindrance = broker.link_watch().hindrance(); !hindrance.empty())
    return {false, "Not ready: " + hindrance};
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
  if (controller.leader() == kNoNode && broker.options().accept_old_copy)
    return {
        false,
        "Not ready: no leader of the cluster's metadata is known. Start all brokers. With --accept-old-copy, a "
        "majority waits five minutes for the others, whose copies may be newer."};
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
  return while_stopping();
}

std::vector<broker::FindingCount> counts_of(const std::vector<broker::ReportedFinding>& findings) {
  std::vector<broker::FindingCount> counts;
  for (const broker::ReportedFinding& finding : findings) {
    auto same = std::ranges::find_if(
        counts, [&](const auto& one) { return one.kind == finding.kind && one.broker == finding.broker; });
    if (same == counts.end()) same = counts.insert(same, {finding.kind, finding.severity, finding.broker, 0});
    same->count += 1 + finding.more;
  }
  return counts;
}

// Keeps the topics with trouble or losses, and then those that are furthest behind.
void keep_worst_topics(broker::MirrorsProgress& mirrors, std::size_t topics_max) {
  for (auto& mirror : mirrors) {
    std::ranges::sort(mirror.topics, std::greater(), [](const auto& topic) {
      return std::tuple(!topic.state.empty(), topic.lost_offsets > 0, topic.lag_ms);
    });
    mirror.topics.resize(std::min(mirror.topics.size(), std::max<std::size_t>(topics_max, 1)));
  }
}

// The parts wait for other brokers and threads, so they run side by side.
void add_usage_and_health(broker::ShardContext& first, broker::Metrics metrics,
                          std::move_only_function<void(broker::Metrics)> done) {
  struct Collection {
    broker::Metrics metrics;
    std::move_only_function<void(broker::Metrics)> done;
    int open = 3;
    void one_ended() {
      if (--open == 0) done(std::move(metrics));
    }
  };
  const auto all = std::make_shared<Collection>(Collection{std::move(metrics), std::move(done)});
  broker::ask_health(first, [all](const std::vector<broker::ReportedFinding>& findings) {
    all->metrics.findings = counts_of(findings);
    all->one_ended();
  });
  first.broker().report_mirrors("", [all, &first](broker::MirrorsProgress mirrors) {
    keep_worst_topics(mirrors, first.options().metrics_topics_max);
    all->metrics.mirrors = std::move(mirrors);
    all->one_ended();
  });
  broker::report_usage(first, [all](broker::Usage usage) {
    all->metrics.usage = std::move(usage);
    all->one_ended();
  });
}

}  // namespace

Views views_of(broker::Broker& broker) {
  Views views;
  views.readiness = [&broker] { return readiness_of(broker); };
  views.collect = [&broker](std::move_only_function<void(broker::Metrics)> done) {
    broker.collect([&broker, done = std::move(done)](broker::Metrics metrics) mutable {
      add_usage_and_health(broker.shard(0), std::move(metrics), std::move(done));
    });
  };
  return views;
}

}  // namespace kontiki::http
