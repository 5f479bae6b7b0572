#include "client/commands/cluster_changes.h"

#include "base/limits.h"
#include "client/commands/common_flags.h"
#include "client/commands/reassignments.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "kafka/messages/alter_partition_reassignments.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/unregister_broker.h"
#include "metadata/spread.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::client {
namespace {

constexpr remote::Wait kClusterChange(30'000);   // as long as a broker tries to get a majority to agree
constexpr std::size_t kPartitionsAtOnce = 1000;  // in one request

// ---- spread ---------------------------------------------------------------------------------------------

struct SpreadOptions {
  bool json = false;
  std::vector<std::int32_t> without;
  std::size_t replicas = 0;  // that each partition should have, at least
  bool dry_run = false;
};

struct Move {
  std::string topic;
  std::int32_t partition = 0;
  metadata::Replicas before;
  metadata::Replicas after;
};

std::vector<std::int32_t> numbers(const metadata::Replicas& replicas) {
  std::vector<std::int32_t> ids;
  for (const NodeId node : replicas) ids.push_back(node.value);
  return ids;
}

// By topic, each partition with the replicas that it has, or will have when what is under way has come true.
std::vector<std::vector<Move>> partitions_of(const kafka::MetadataResponse& cluster,
                                             const std::vector<Reassigned>& under_way) {
  std::map<std::pair<std::string, std::int32_t>, std::vector<std::int32_t>> leaving;
  for (const Reassigned& one : under_way) leaving[{one.topic, one.partition}] = one.removing;
  std::vector<std::vector<Move>> all;
  for (const auto& topic : cluster.topics) {
    auto& moves = all.emplace_back();
    for (const auto& partition : topic.partitions) {
      Move& move = moves.emplace_back(Move{topic.name.value_or(""), partition.partition_index, {}, {}});
      const auto& gone = leaving[{move.topic, move.partition}];
      for (const std::int32_t id : partition.replica_nodes)
        if (std::ranges::count(gone, id) == 0) move.before.emplace_back(id);
    }
  }
  return all;
}

// What the partitions' replicas should be, of those that are to change.
Outcome<std::vector<Move>> plan(const kafka::MetadataResponse& cluster,
                                const std::vector<Reassigned>& under_way,
                                const std::vector<std::int32_t>& without, std::size_t replicas_min) {
  std::vector<metadata::Shelf> nodes;
  std::set<NodeId> known;
  for (const std::int32_t id : without) known.emplace(id);
  for (const auto& broker : cluster.brokers)
    if (known.emplace(broker.node_id).second)
      nodes.push_back({NodeId(broker.node_id), broker.rack.value_or("")});

  auto topics = partitions_of(cluster, under_way);
  std::vector<metadata::TopicReplicas> replicas;
  std::set<NodeId> used;
  for (const auto& moves : topics) {
    auto& partitions = replicas.emplace_back();
    for (const Move& move : moves) {
      partitions.push_back(move.before);
      // A replica on no node is one to be placed.
      while (partitions.back().size() < replicas_min) partitions.back().push_back(kNoNode);
    }
    for (const Move& move : moves) used.insert(move.before.begin(), move.before.end());
  }
  for (const NodeId node : used)
    if (!known.contains(node))
      return unexpected(
          Failure{ExitCode::kRefused,
                  fmt::format("broker {} is down: start it, or add --without {} to replace its replicas",
                              node.value, node.value)});
  for (const std::int32_t id : without)
    if (!used.contains(NodeId(id)) &&
        std::ranges::count(cluster.brokers, id, &kafka::MetadataResponse::Broker::node_id) == 0)
      return unexpected(Failure{ExitCode::kNotFound,
                                fmt::format("broker {} has no replicas, and none with this id answers", id)});
  if (replicas_min > nodes.size())
    return unexpected(Failure{ExitCode::kRefused,
                              fmt::format("{} replicas need as many running brokers, and the cluster has {}",
                                          replicas_min, nodes.size())});
  auto after = metadata::spread(nodes, replicas);
  if (!after)
    return unexpected(Failure{ExitCode::kRefused,
                              fmt::format("there are partitions with more replicas than the {} that are left",
                                          count_of(nodes.size(), "broker"))});
  std::vector<Move> changes;
  for (std::size_t topic = 0; topic < topics.size(); ++topic)
    for (std::size_t i = 0; i < topics[topic].size(); ++i) {
      Move& move = topics[topic][i];
      move.after = std::move((*after)[topic][i]);
      if (move.before != move.after) changes.push_back(std::move(move));
    }
  return changes;
}

std::size_t replicas_moved(const std::vector<Move>& moves) {
  std::size_t count = 0;
  for (const Move& move : moves)
    count += static_cast<std::size_t>(
        std::ranges::count_if(move.after, [&](NodeId node) { return !metadata::has(move.before, node); }));
  return count;
}

Outcome<void> carry_out(Session& session, std::span<const Move> moves) {
  while (!moves.empty()) {
    const auto some = moves.first(std::min(moves.size(), kPartitionsAtOnce));
    moves = moves.subspan(some.size());
    kafka::AlterPartitionReassignmentsRequest request;
    request.timeout_ms = kClusterChange.ms;
    for (const Move& move : some) {
      if (request.topics.empty() || request.topics.back().name != move.topic)
        request.topics.push_back({move.topic, {}});
      request.topics.back().partitions.push_back({move.partition, numbers(move.after)});
    }
    const auto answer = session.run(session.client().ask_any(request, kClusterChange), "move the replicas",
                                    "`kontiki cluster` shows which moves have started");
    if (!answer) return unexpected(answer.error());
    for (const auto& topic : answer->responses)
      for (const auto& partition : topic.partitions)
        if (partition.error_code != kafka::ErrorCode::kNone)
          return unexpected(Failure{
              ExitCode::kRefused,
              fmt::format("partition {} of topic {} cannot move: {} ({}); run the command again for the rest",
                          partition.partition_index, topic.name,
                          partition.error_message.value_or("the cluster gives no reason"),
                          kafka::to_string(partition.error_code))});
    if (answer->error_code != kafka::ErrorCode::kNone)
      return unexpected(refused("move the replicas", answer->error_code, answer->error_message));
  }
  return {};
}

void print_moves(Io& io, const SpreadOptions& options, const std::vector<Move>& moves) {
  if (options.json) {
    json::array all;
    for (const Move& move : moves) {
      const auto before = numbers(move.before), after = numbers(move.after);
      all.push_back({{"topic", move.topic},
                     {"partition", move.partition},
                     {"before", json::array(before.begin(), before.end())},
                     {"after", json::array(after.begin(), after.end())}});
    }
    print_json(io.out, json::value(std::move(all)));
    return;
  }
  if (moves.empty()) {
    fmt::print(io.out, "everything is where it should be\n");
    return;
  }
  if (options.dry_run) {
    Table table({"topic", "partition", "before", "after"});
    for (const Move& move : moves)
      table.add({move.topic, std::to_string(move.partition), join(numbers(move.before)),
                 join(numbers(move.after))});
    table.print(io.out);
    fmt::print(io.out, "would move {}\n", count_of(replicas_moved(moves), "replica"));
  } else {
    fmt::print(io.out, "{} on the way, and {} changed; `kontiki cluster` shows the progress\n",
               count_of(replicas_moved(moves), "replica"), count_of(moves.size(), "partition"));
  }
}

Outcome<void> run_spread(Io& io, Session& session, const SpreadOptions& options) {
  const auto cluster = session.run(session.client().ask_metadata({std::nullopt}), "list the partitions");
  if (!cluster) return unexpected(cluster.error());
  const auto under_way = list_reassignments(session);
  if (!under_way) return unexpected(under_way.error());
  const auto moves = plan(*cluster, *under_way, options.without, options.replicas);
  if (!moves) return unexpected(moves.error());
  if (!options.dry_run)
    if (auto done = carry_out(session, *moves); !done) return done;
  print_moves(io, options, *moves);
  return {};
}

// ---- remove ---------------------------------------------------------------------------------------------

struct RemoveOptions {
  std::int32_t id = 0;
};

Outcome<void> run_remove(Io& io, Session& session, const RemoveOptions& options) {
  const std::string what = fmt::format("remove broker {}", options.id);
  if (auto confirmed = confirm(io, what); !confirmed) return confirmed;
  const auto answer =
      session.run(session.client().ask_any(kafka::UnregisterBrokerRequest{options.id}, kClusterChange), what,
                  "run the command again to see whether the broker was removed");
  if (!answer) return unexpected(answer.error());
  if (answer->error_code != kafka::ErrorCode::kNone)
    return unexpected(refused(what, answer->error_code, answer->error_message));
  fmt::print(io.out, "broker {} was removed from the cluster\n", options.id);
  return {};
}

}  // namespace

void add_cluster_changes(Syntax cluster) {
  const Syntax spread =
      cluster.command("spread", "Spread the replicas evenly, after adding a broker or before removing one",
                      "kontiki cluster spread --dry-run\nkontiki cluster spread --without 4");
  auto& spreading = runs_connected(spread, run_spread);
  spread.ids("--without ID,...", spreading.without, "move all replicas off these brokers").comma_separated();
  spread.number("--replicas N", spreading.replicas, 1, limits::kReplicasMax,
                "give every partition at least this many replicas");
  spread.boolean("--dry-run", spreading.dry_run, "show the moves and change nothing");
  spread.json(spreading.json);

  const Syntax remove =
      cluster.command("remove", "Remove a stopped broker that has no replicas", "kontiki cluster remove 4");
  remove
      .number("ID", runs_connected(remove, run_remove).id, 0, Syntax::kIntMax, "the --node-id of the broker")
      .required();
  add_yes_flag(remove);
}

}  // namespace kontiki::client
