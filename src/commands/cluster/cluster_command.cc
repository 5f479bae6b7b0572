#include "commands/cluster/cluster_command.h"

#include "base/printable.h"
#include "commands/cluster/cluster_changes.h"
#include "commands/cluster/cluster_survey.h"
#include "commands/common/client_commands.h"
#include "commands/common/common_flags.h"
#include "commands/common/reassignments.h"
#include "kafka/messages/describe_cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

namespace kontiki::commands {
namespace {

constexpr std::size_t kLinesMax = 50;  // of the list of partitions for people; JSON has them all

bool has(const std::vector<std::int32_t>& set, std::int32_t id) {
  return std::find(set.begin(), set.end(), id) != set.end();
}

void print_text(Io& io, const ClusterInfo& cluster, const ClusterSummary& summary) {
  fmt::print(io.out, "cluster {}: {}, {}, {}\n", cluster.cluster_id.empty() ? "(no id)" : cluster.cluster_id,
             count_of(cluster.brokers.size(), "broker"), count_of(cluster.topics.size(), "topic"),
             count_of(summary.partitions, "partition"));
  Table table({"broker", "address", "leads", "replicas", "behind", ""});
  for (const auto& broker : summary.brokers) {
    const bool is_up = !broker.info.address.empty();
    table.add({std::to_string(broker.info.id), is_up ? broker.info.address : "down",
               std::to_string(broker.leaders), std::to_string(broker.replicas), std::to_string(broker.behind),
               broker.info.id == cluster.controller ? "controller" : ""});
  }
  table.print(io.out, "  ");
  fmt::print(io.out,
             "replicas in step: {}, behind: {}; partitions without a leader: {}, missing a replica: {}\n",
             summary.in_step, summary.behind, summary.leaderless, summary.under_replicated.size());
  for (std::size_t i = 0; i < std::min(kLinesMax, summary.under_replicated.size()); ++i) {
    const auto& [topic, partition] = summary.under_replicated[i];
    fmt::print(io.out, "  {} [{}]: leader {}, replicas {}, in step {}\n", topic, partition.id,
               partition.leader < 0 ? "none" : std::to_string(partition.leader), join(partition.replicas),
               join(partition.in_sync));
  }
  if (summary.under_replicated.size() > kLinesMax) {
    fmt::print(io.out, "  and {} more (--json lists them all)\n",
               summary.under_replicated.size() - kLinesMax);
  }
}

struct MarkedBrokers {
  std::vector<std::int32_t> gone;
  std::vector<std::int32_t> drained;
  std::map<std::int32_t, std::string> racks;  // of the brokers that have one
};

Outcome<MarkedBrokers> marked_brokers(Session& session) {
  const kafka::DescribeClusterRequest request{.include_fenced_brokers = true, .include_feature_level = true};
  const auto answer = session.run(session.client().ask_any(request), "list the registered brokers");
  if (!answer) return unexpected(answer.error());
  MarkedBrokers marked;
  for (const auto& broker : answer->brokers) {
    if (broker.rack) marked.racks[broker.broker_id] = *broker.rack;
    if (broker.is_gone) marked.gone.push_back(broker.broker_id);
    if (broker.is_drained) marked.drained.push_back(broker.broker_id);
  }
  return marked;
}

// Sorted. Empty if they are unknown: the user may lack the right, and the metadata may have no leader.
std::vector<std::int32_t> metadata_voters(Session& session) {
  auto quorum = ask_metadata_log(session, session.client().home());
  if (!quorum) return {};
  std::ranges::sort(quorum->replicas);
  return quorum->replicas;
}

void print_voters(Io& io, const std::vector<std::int32_t>& voters, const MarkedBrokers& marked) {
  std::vector<std::string> names;
  for (const std::int32_t id : voters) {
    names.push_back(std::to_string(id));
    if (marked.racks.contains(id)) names.back() += fmt::format(" (zone {})", printable(marked.racks.at(id)));
  }
  if (names.empty()) names.emplace_back("no data");
  fmt::print(io.out, "voters of the metadata: {}\n", fmt::join(names, ", "));
}

void print_marked(Io& io, const MarkedBrokers& marked) {
  if (!marked.gone.empty())
    fmt::print(io.out, "brokers that are gone: {}; `kontiki cluster remove` forgets one\n",
               join(marked.gone));
  if (!marked.drained.empty())
    fmt::print(io.out, "brokers that stay empty: {}; `kontiki cluster spread` ends that\n",
               join(marked.drained));
}

// A new replica is filled until it is in step with the leader; then it votes, and the old ones go.
std::string progress_of(const ClusterInfo& cluster, const Reassigned& move) {
  const auto topic = std::ranges::lower_bound(cluster.topics, move.topic, {}, &TopicInfo::name);
  if (topic == cluster.topics.end() || topic->name != move.topic) return "?";
  const auto partition = std::ranges::lower_bound(topic->partitions, move.partition, {}, &PartitionInfo::id);
  if (partition == topic->partitions.end() || partition->id != move.partition) return "?";
  const auto filled =
      std::ranges::count_if(move.adding, [&](std::int32_t id) { return has(partition->in_sync, id); });
  return fmt::format("{} of {} in step", filled, move.adding.size());
}

void print_moves(Io& io, const ClusterInfo& cluster, const std::optional<std::vector<Reassigned>>& moves) {
  if (!moves || moves->empty()) return;
  fmt::print(io.out, "being reassigned: {}\n", count_of(moves->size(), "partition"));
  Table table({"topic", "partition", "adding", "removing", "progress"});
  for (std::size_t i = 0; i < std::min(kLinesMax, moves->size()); ++i) {
    const Reassigned& move = (*moves)[i];
    table.add({move.topic, std::to_string(move.partition), join(move.adding), join(move.removing),
               progress_of(cluster, move)});
  }
  table.print(io.out, "  ");
  if (moves->size() > kLinesMax)
    fmt::print(io.out, "  and {} more (--json lists them all)\n", moves->size() - kLinesMax);
}

json::value moves_json(const ClusterInfo& cluster, const std::optional<std::vector<Reassigned>>& moves) {
  if (!moves) return nullptr;
  json::array all;
  for (const Reassigned& move : *moves)
    all.push_back({{"topic", move.topic},
                   {"partition", move.partition},
                   {"replicas", json::array(move.replicas.begin(), move.replicas.end())},
                   {"adding", json::array(move.adding.begin(), move.adding.end())},
                   {"removing", json::array(move.removing.begin(), move.removing.end())},
                   {"progress", progress_of(cluster, move)}});
  return all;
}

json::value to_json(const ClusterInfo& cluster, const ClusterSummary& summary,
                    const std::optional<std::vector<Reassigned>>& moves) {
  json::array brokers;
  for (const auto& broker : summary.brokers) {
    brokers.push_back({{"id", broker.info.id},
                       {"address", broker.info.address},
                       {"is_up", !broker.info.address.empty()},
                       {"leaders", broker.leaders},
                       {"replicas", broker.replicas},
                       {"behind", broker.behind}});
  }
  json::array lagging;
  for (const auto& [topic, partition] : summary.under_replicated) {
    lagging.push_back({{"topic", topic},
                       {"partition", partition.id},
                       {"leader", partition.leader},
                       {"replicas", json::array(partition.replicas.begin(), partition.replicas.end())},
                       {"in_step", json::array(partition.in_sync.begin(), partition.in_sync.end())}});
  }
  return {{"cluster_id", cluster.cluster_id},       {"controller", cluster.controller},
          {"brokers", std::move(brokers)},          {"topics", cluster.topics.size()},
          {"partitions", summary.partitions},       {"replicas_in_step", summary.in_step},
          {"replicas_behind", summary.behind},      {"partitions_without_leader", summary.leaderless},
          {"under_replicated", std::move(lagging)}, {"reassignments", moves_json(cluster, moves)}};
}

}  // namespace

ClusterSummary summarize(const ClusterInfo& cluster) {
  ClusterSummary summary;
  std::map<std::int32_t, ClusterSummary::Broker> by_id;
  const auto broker = [&](std::int32_t id) -> ClusterSummary::Broker& {
    return by_id.try_emplace(id, ClusterSummary::Broker{{id, ""}}).first->second;
  };
  for (const BrokerInfo& info : cluster.brokers) by_id[info.id].info = info;
  for (const TopicInfo& topic : cluster.topics) {
    for (const PartitionInfo& partition : topic.partitions) {
      ++summary.partitions;
      if (partition.leader < 0) {
        ++summary.leaderless;
      } else {
        ++broker(partition.leader).leaders;
      }
      std::size_t behind = 0;
      for (const std::int32_t replica : partition.replicas) {
        ++broker(replica).replicas;
        if (has(partition.in_sync, replica)) continue;
        ++broker(replica).behind;
        ++behind;
      }
      summary.behind += behind;
      summary.in_step += partition.replicas.size() - behind;
      if (behind > 0) summary.under_replicated.push_back({topic.name, partition});
    }
  }
  for (auto& [id, one] : by_id) summary.brokers.push_back(std::move(one));
  return summary;
}

Outcome<void> show_cluster(Io& io, Session& session, const bool& as_json) {
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  const ClusterSummary summary = summarize(*cluster);
  const auto listed = list_reassignments(session);
  const auto moves = listed ? std::optional(*listed) : std::nullopt;  // the user may lack the right
  const MarkedBrokers marked =
      marked_brokers(session).value_or(MarkedBrokers{});  // an old Kafka lacks the request
  const std::vector<std::int32_t> voters = metadata_voters(session);
  if (as_json) {
    json::value all = to_json(*cluster, summary, moves);
    all.as_object()["gone_brokers"] = json::array(marked.gone.begin(), marked.gone.end());
    all.as_object()["drained_brokers"] = json::array(marked.drained.begin(), marked.drained.end());
    all.as_object()["voters"] =
        voters.empty() ? json::value() : json::value(json::array(voters.begin(), voters.end()));
    print_json(io.out, all);
  } else {
    print_text(io, *cluster, summary);
    print_voters(io, voters, marked);
    print_marked(io, marked);
    print_moves(io, *cluster, moves);
  }
  return {};
}

void add_cluster_command(Syntax kontiki) {
  const Syntax cluster = kontiki.command("cluster", "Show, check and change the brokers of a cluster",
                                         "kontiki cluster\nkontiki cluster health");
  cluster.json(runs_connected(cluster, show_cluster));
  add_health_commands(cluster);
  add_cluster_changes(cluster);
}

}  // namespace kontiki::commands
