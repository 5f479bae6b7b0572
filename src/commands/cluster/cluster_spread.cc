#include "commands/cluster/cluster_spread.h"

#include "base/limits.h"
#include "commands/common/common_flags.h"
#include "commands/common/reassignments.h"
#include "kafka/messages/alter_partition_reassignments.h"
#include "kafka/messages/describe_log_dirs.h"
#include "kafka/messages/metadata.h"
#include "metadata/placement/planner.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::commands {
namespace {

constexpr kafka_client::Wait kSpreadWait(30'000);  // as long as a broker tries to get a majority to agree
constexpr std::size_t kPartitionsAtOnce = 1000;    // in one request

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

struct SpreadPlan {
  std::vector<Move> moves;
  std::vector<std::string> without_room;  // partitions that keep a replica that should leave, or lack one
};

struct BrokerDisk {
  std::optional<std::int64_t> free_bytes = {};  // above its floor
  std::map<TopicPartition, std::int64_t> sizes = {};
};

// Each partition with the replicas that it has, or will have when what is under way has come true.
std::vector<Move> partitions_of(const kafka::MetadataResponse& cluster,
                                const std::vector<Reassigned>& under_way) {
  std::map<TopicPartition, std::vector<std::int32_t>> leaving;
  for (const Reassigned& one : under_way) leaving[{one.topic, one.partition}] = one.removing;
  std::vector<Move> all;
  for (const auto& topic : cluster.topics)
    for (const auto& partition : topic.partitions) {
      Move& move = all.emplace_back(Move{topic.name.value_or(""), partition.partition_index, {}, {}});
      const auto& gone = leaving[{move.topic, move.partition}];
      for (const std::int32_t id : partition.replica_nodes)
        if (std::ranges::count(gone, id) == 0) move.before.emplace_back(id);
    }
  return all;
}

Outcome<BrokerDisk> read_disk(Session& session, std::int32_t broker) {
  const std::string what = fmt::format("read the free space of broker {}", broker);
  const kafka::DescribeLogDirsRequest request{.topics = std::nullopt, .include_floor = true};
  const auto answer = session.run(session.client().call(broker, request, kSpreadWait), what);
  if (!answer) return unexpected(answer.error());
  if (answer->error_code != kafka::ErrorCode::kNone)
    return unexpected(
        refused(what, answer->error_code,
                denial_of(answer->error_code, kafka_client::Need(kafka_client::AclOperation::kDescribe))));
  BrokerDisk disk;
  for (const auto& folder : answer->results) {
    if (folder.usable_bytes >= 0)
      disk.free_bytes = disk.free_bytes.value_or(0) + folder.usable_bytes - folder.floor_bytes;
    for (const auto& topic : folder.topics)
      for (const auto& one : topic.partitions)
        disk.sizes[{topic.name, one.partition_index}] = one.partition_size;
  }
  return disk;
}

bool is_left_out(const SpreadOptions& options, std::int32_t broker) {
  return std::ranges::count(options.without, broker) > 0;
}

Outcome<void> check_brokers(const kafka::MetadataResponse& cluster, const std::vector<Move>& partitions,
                            const SpreadOptions& options) {
  std::set<std::int32_t> running;
  std::set<std::int32_t> used;
  std::size_t replicas_max = 0;
  for (const auto& broker : cluster.brokers) running.insert(broker.node_id);
  for (const Move& partition : partitions) {
    for (const NodeId node : partition.before) used.insert(node.value);
    replicas_max = std::max(replicas_max, partition.before.size());
  }
  for (const std::int32_t id : used)
    if (!running.contains(id) && !is_left_out(options, id))
      return failed(
          ExitCode::kRefused,
          fmt::format("broker {0} is down: start it, or add --without {0} to replace its replicas", id));
  for (const std::int32_t id : options.without)
    if (!used.contains(id) && !running.contains(id))
      return failed(ExitCode::kNotFound,
                    fmt::format("broker {} has no replicas, and none with this id answers", id));
  std::erase_if(running, [&](std::int32_t id) { return is_left_out(options, id); });
  if (options.replicas > running.size())
    return failed(ExitCode::kRefused,
                  fmt::format("{} replicas need as many running brokers, and the cluster has {}",
                              options.replicas, running.size()));
  if (replicas_max > running.size())
    return failed(ExitCode::kRefused,
                  fmt::format("there are partitions with more replicas than the {} that are left. Add a "
                              "broker, or give them fewer replicas with `kontiki topic reassign`",
                              count_of(running.size(), "broker")));
  return {};
}

Outcome<SpreadPlan> plan_spread(Session& session, const kafka::MetadataResponse& cluster,
                                const std::vector<Move>& partitions, const SpreadOptions& options) {
  std::vector<metadata::Shelf> shelves;
  std::map<NodeId, BrokerDisk> disks;
  for (const auto& broker : cluster.brokers) {
    const NodeId id(broker.node_id);
    auto disk = read_disk(session, id.value);
    // A broker that is to be emptied may be dying. The other copies tell the sizes.
    if (!disk && !is_left_out(options, id.value)) return unexpected(disk.error());
    if (disk) disks[id] = std::move(*disk);
    if (!is_left_out(options, id.value))
      shelves.push_back({.node = id, .rack = broker.rack.value_or(""), .free_bytes = disks[id].free_bytes});
  }
  metadata::Planner planner(std::move(shelves), metadata::Goal::kSpread);
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    metadata::Replicas replicas = partitions[i].before;
    replicas.resize(std::max(replicas.size(), options.replicas), kNoNode);
    planner.add(replicas, {.begins_topic = i == 0 || partitions[i].topic != partitions[i - 1].topic});
    const TopicPartition name{partitions[i].topic, partitions[i].partition};
    for (const auto& [id, disk] : disks)
      if (const auto size = disk.sizes.find(name); size != disk.sizes.end())
        planner.set_size(i, id, size->second);
  }
  while (!planner.step()) {
  }
  SpreadPlan plan;
  for (metadata::Planner::Move& move : planner.moves())
    plan.moves.emplace_back(partitions[move.partition]).after = std::move(move.after);
  for (const metadata::Planner::Skipped& skipped : planner.skipped()) {
    const Move& partition = partitions[skipped.partition];
    plan.without_room.push_back(fmt::format("{} [{}]", partition.topic, partition.partition));
  }
  return plan;
}

std::size_t replicas_moved(const std::vector<Move>& moves) {
  std::size_t count = 0;
  for (const Move& move : moves)
    count += static_cast<std::size_t>(
        std::ranges::count_if(move.after, [&](NodeId node) { return !metadata::has(move.before, node); }));
  return count;
}

// The first request also tells the cluster which brokers are to stay empty, so it goes even without moves.
Outcome<void> carry_out(Session& session, const kafka::MetadataResponse& cluster,
                        const SpreadOptions& options, std::span<const Move> moves) {
  for (bool is_first = true; is_first || !moves.empty(); is_first = false) {
    const auto some = moves.first(std::min(moves.size(), kPartitionsAtOnce));
    moves = moves.subspan(some.size());
    kafka::AlterPartitionReassignmentsRequest request;
    request.timeout_ms = kSpreadWait.ms;
    request.is_spread = true;
    if (is_first) request.drained_brokers = options.without;
    for (const auto& broker : cluster.brokers)
      if (is_first && !is_left_out(options, broker.node_id))
        request.undrained_brokers.push_back(broker.node_id);
    for (const Move& move : some) {
      if (request.topics.empty() || request.topics.back().name != move.topic)
        request.topics.push_back({move.topic, {}});
      request.topics.back().partitions.push_back({move.partition, numbers(move.after)});
    }
    const auto answer = session.run(session.client().ask_any(request, kSpreadWait), "move the replicas",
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
  const std::vector<Move> partitions = partitions_of(*cluster, *under_way);
  if (auto checked = check_brokers(*cluster, partitions, options); !checked) return checked;
  const auto plan = plan_spread(session, *cluster, partitions, options);
  if (!plan) return unexpected(plan.error());
  if (!options.dry_run)
    if (auto done = carry_out(session, *cluster, options, plan->moves); !done) return done;
  const std::span<const std::string> left = plan->without_room;
  if (left.empty() || !plan->moves.empty() || options.json) print_moves(io, options, plan->moves);
  if (left.empty()) return {};
  const auto named = left.first(std::min<std::size_t>(left.size(), 3));
  return failed(
      ExitCode::kRefused,
      fmt::format("no broker has room for a replica of {}: {}{}. Add a broker, enlarge a disk or delete "
                  "messages, and run the command again",
                  count_of(left.size(), "partition"), fmt::join(named, ", "),
                  left.size() > named.size() ? " and others" : ""));
}

}  // namespace

void add_spread_command(Syntax cluster) {
  const Syntax spread =
      cluster.command("spread", "Spread the replicas evenly, after adding a broker or before removing one",
                      "kontiki cluster spread --dry-run\nkontiki cluster spread --without 4");
  auto& spreading = runs_connected(spread, run_spread);
  spread
      .ids("--without ID,...", spreading.without, "move all replicas off these brokers, and keep them empty")
      .comma_separated();
  spread.number("--replicas N", spreading.replicas, 1, limits::kReplicasMax,
                "give every partition at least this many replicas");
  spread.boolean("--dry-run", spreading.dry_run, "show the moves and change nothing");
  spread.json(spreading.json);
}

}  // namespace kontiki::commands
