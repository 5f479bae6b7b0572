#include "planning.h"

#include "base/check.h"
#include "base/prng.h"
#include "metadata/placement/healing.h"
#include "metadata/placement/placement.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace kontiki::bench {
namespace {

constexpr std::int32_t kPlannedBrokers = 6;
constexpr std::size_t kPlannedPerTopic = 1000;
constexpr std::size_t kPlannedRounds = 15;

void apply_to(metadata::Cluster& cluster, metadata::CommandBody body) {
  Entry entry;
  entry.header.kind = EntryKind::kCommand;
  entry.header.index = cluster.applied() + 1;
  entry.payload = metadata::encode({{}, std::move(body)});
  CHECK(cluster.apply(entry).outcome.error == metadata::Error::kNone);
}

metadata::Cluster cluster_to_plan(const PlanningOptions& options) {
  Prng prng(1);
  metadata::Cluster cluster;
  std::vector<metadata::NodeLoad> loaded;
  for (std::int32_t id = 1; id <= kPlannedBrokers; ++id) {
    metadata::Node node;
    node.id = NodeId(id);
    node.incarnation = Uuid::random(prng);
    node.host = node.peer_address = fmt::format("node{}", id);
    node.port = 9092;
    apply_to(cluster, metadata::RegisterNode{node});
    if (id < kPlannedBrokers || !options.balances) loaded.push_back({node.id, ""});
  }
  apply_to(cluster, metadata::RaiseLevel{metadata::kLevelMax});
  for (std::size_t made = 0; made < options.partitions; made += kPlannedPerTopic) {
    const auto count = static_cast<std::int32_t>(std::min(kPlannedPerTopic, options.partitions - made));
    apply_to(cluster, metadata::CreateTopic{fmt::format("topic-{}", made),
                                            Uuid::random(prng),
                                            {},
                                            metadata::place(loaded, count, 3, prng).value()});
  }
  return cluster;
}

struct RoundTimes {
  double all_ms = 0;
  double longest_ms = 0;
  std::size_t moves = 0;

  // Returns what the step returns.
  bool time(const auto& step) {
    const auto began = std::chrono::steady_clock::now();
    const bool is_done = step();
    const double ms =
        std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began).count();
    all_ms += ms;
    longest_ms = std::max(longest_ms, ms);
    return is_done;
  }
};

// The steps are the tasks of broker::Healer.
RoundTimes time_round(const metadata::Cluster& cluster, const metadata::ClusterFacts& facts) {
  RoundTimes times;
  metadata::Healing healing;
  std::unique_ptr<metadata::HealingRound> round;
  const auto read = [&] {
    if (round == nullptr) round = healing.begin_round(cluster, facts);
    return round->read(cluster, facts);
  };
  while (!times.time(read)) {
  }
  for (const auto& question : round->take_questions())
    times.time([&] {
      round->set_sizes(question.first, std::vector<std::int64_t>(question.second.size(), 1 << 20));
      return true;
    });
  healing.sized(*round);
  const auto plan = [&] {
    if (!round->plan(cluster)) return false;
    for (const auto& [to, moves] : round->result().moves) times.moves += moves.size();
    healing.finish(*round, cluster, facts);
    round.reset();
    return !healing.decide(cluster, facts).empty() || times.moves == 0;
  };
  while (!times.time(plan)) CHECK(round != nullptr, "a plan with moves starts some");
  return times;
}

}  // namespace

std::string measure_planning(const PlanningOptions& options) {
  using Life = metadata::BrokerFacts::Life;
  const metadata::Cluster cluster = cluster_to_plan(options);
  metadata::ClusterFacts facts{
      .has_leader = [](LogId) { return true; }, .heal_after_ms = 1, .balances = true};
  for (const auto& [id, node] : cluster.nodes()) facts.brokers[id] = {Life::kRuns, 1, std::int64_t{1} << 40};
  if (!options.balances) facts.brokers[NodeId(kPlannedBrokers)] = {Life::kLost};
  std::vector<RoundTimes> rounds(kPlannedRounds);
  for (RoundTimes& times : rounds) times = time_round(cluster, facts);
  const auto median = [&](double RoundTimes::* figure) {
    std::ranges::sort(rounds, {}, figure);
    return rounds[rounds.size() / 2].*figure;
  };
  const std::size_t moves = rounds.front().moves;
  const double round_ms = median(&RoundTimes::all_ms);
  return fmt::format(R"({{"moves": {}, "round_ms": {}, "longest_step_ms": {}}})", moves, round_ms,
                     median(&RoundTimes::longest_ms));
}

}  // namespace kontiki::bench
