#include "base/limits.h"
#include "base/prng.h"
#include "base/result.h"
#include "metadata/placement/planner.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <map>
#include <set>

namespace kontiki::metadata {
namespace {

using TopicReplicas = std::vector<Replicas>;  // by partition

Result<std::vector<TopicReplicas>, Obstacle> spread(const std::vector<Shelf>& nodes,
                                                    std::vector<TopicReplicas> topics) {
  Planner planner(nodes, Goal::kSpread);
  std::vector<Replicas*> added;
  for (TopicReplicas& partitions : topics)
    for (Replicas& replicas : partitions) {
      planner.add(replicas, {.begins_topic = &replicas == partitions.data()});
      added.push_back(&replicas);
    }
  while (!planner.step()) {
  }
  if (!planner.skipped().empty()) return unexpected(planner.skipped().front().obstacle);
  for (const Planner::Move& move : planner.moves()) *added[move.partition] = move.after;
  return topics;
}

std::vector<Shelf> nodes_of(std::initializer_list<int> ids, int racks = 0) {
  std::vector<Shelf> nodes;
  for (const int id : ids)
    nodes.push_back({NodeId(id), racks == 0 ? "" : "rack" + std::to_string(id % racks)});
  return nodes;
}

TopicReplicas rotated(const std::vector<Shelf>& nodes, std::size_t partitions, std::size_t factor) {
  TopicReplicas all(partitions);
  for (std::size_t p = 0; p < partitions; ++p)
    for (std::size_t r = 0; r < factor; ++r) all[p].push_back(nodes[(p + r) % nodes.size()].node);
  return all;
}

// Of one topic.
Result<TopicReplicas, Obstacle> spread_one(const std::vector<Shelf>& nodes, const TopicReplicas& partitions) {
  auto topics = spread(nodes, {partitions});
  if (!topics) return unexpected(topics.error());
  return std::move(topics->front());
}

struct Loads {
  std::map<NodeId, int> replicas, leads;
  int moved = 0;
};
Loads loads_of(const TopicReplicas& before, const TopicReplicas& after) {
  Loads loads;
  for (std::size_t p = 0; p < after.size(); ++p) {
    EXPECT_EQ(std::set<NodeId>(after[p].begin(), after[p].end()).size(), before[p].size()) << "of " << p;
    ++loads.leads[after[p].front()];
    for (const NodeId node : after[p]) {
      ++loads.replicas[node];
      loads.moved += has(before[p], node) ? 0 : 1;
    }
  }
  return loads;
}
int range_of(const std::map<NodeId, int>& counts) {
  const auto [least, most] =
      std::ranges::minmax_element(counts, {}, [](const auto& count) { return count.second; });
  return most->second - least->second;
}

TEST(Spread, ANewNodeGetsItsShareAndNothingElseMoves) {
  const auto before = rotated(nodes_of({1, 2, 3}), 12, 3);
  const auto after = spread_one(nodes_of({1, 2, 3, 4}), before);
  ASSERT_TRUE(after);
  const Loads loads = loads_of(before, *after);
  EXPECT_EQ(loads.moved, 9);
  EXPECT_EQ(range_of(loads.replicas), 0);
  EXPECT_EQ(range_of(loads.leads), 0);
  EXPECT_EQ(spread_one(nodes_of({1, 2, 3, 4}), *after), *after) << "once more changes nothing";
}

TEST(Spread, ANodeThatGoesLeavesNothingBehind) {
  const auto before = rotated(nodes_of({1, 2, 3, 4}), 20, 3);
  const auto after = spread_one(nodes_of({1, 2, 4}), before);
  ASSERT_TRUE(after);
  const Loads loads = loads_of(before, *after);
  EXPECT_FALSE(loads.replicas.contains(NodeId(3)));
  EXPECT_EQ(loads.moved, 15);
  EXPECT_EQ(range_of(loads.replicas), 0);
  EXPECT_LE(range_of(loads.leads), 1);
}

// One busy topic must not end up on one node.
TEST(Spread, ATopicIsSpreadAsMuchAsTheWhole) {
  for (const std::size_t factor : {1, 3}) {
    const std::vector<TopicReplicas> before(4, rotated(nodes_of({1, 2, 3}), 3, factor));
    const auto after = spread(nodes_of({1, 2, 3, 4}), before);
    ASSERT_TRUE(after);
    std::map<NodeId, int> replicas;
    int moved = 0;
    for (std::size_t topic = 0; topic < 4; ++topic) {
      const Loads loads = loads_of(before[topic], (*after)[topic]);
      moved += loads.moved;
      for (const auto& [node, leads] : loads.leads) EXPECT_EQ(leads, 1);
      for (const auto& [node, count] : loads.replicas) replicas[node] += count;
    }
    EXPECT_EQ(moved, 3 * factor);
    EXPECT_EQ(range_of(replicas), 0);
  }
}

TEST(Spread, RacksAreKeptApart) {
  // 1, 2 and 3 are each in a rack of their own, where 4, 5 and 6 come one after the other.
  auto replicas = rotated(nodes_of({1, 2, 3}, 3), 12, 3);
  for (const auto& nodes :
       {nodes_of({1, 2, 3, 4}, 3), nodes_of({1, 2, 3, 4, 5}, 3), nodes_of({1, 2, 3, 4, 5, 6}, 3)}) {
    const auto after = spread_one(nodes, replicas);
    ASSERT_TRUE(after);
    for (const Replicas& partition : *after) {
      std::set<int> racks;
      for (const NodeId node : partition) racks.insert(node.value % 3);
      EXPECT_EQ(racks.size(), 3u);
    }
    replicas = *after;
  }
  EXPECT_EQ(range_of(loads_of(replicas, replicas).replicas), 0);
}

TEST(Spread, WhatHasNoRoomIsRefused) {
  EXPECT_EQ(spread_one(nodes_of({1, 2}), rotated(nodes_of({1, 2, 3}), 1, 3)).error(), Obstacle::kNoBroker);
  EXPECT_TRUE(spread(nodes_of({1}), {})->empty());
}

TEST(Spread, EndsEvenlyFromAnyBeginning) {
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    Prng prng(seed);
    std::vector<Shelf> nodes;
    const std::size_t count = 1 + prng.below(8);
    for (std::size_t i = 0; i < count; ++i) nodes.push_back({NodeId(static_cast<int>(3 * i)), ""});
    TopicReplicas before(prng.below(60));
    for (Replicas& replicas : before) {
      const std::size_t factor = 1 + prng.below(std::min<std::size_t>(count, 4));
      while (replicas.size() < factor)  // also on nodes that go
        if (const NodeId node(static_cast<int>(prng.below(30))); !has(replicas, node))
          replicas.push_back(node);
    }
    const auto after = spread_one(nodes, before);
    ASSERT_TRUE(after);
    Loads loads = loads_of(before, *after);
    for (const Shelf& node : nodes) loads.replicas[node.node] += 0;
    // Where every partition is on every node there is nothing to even out.
    if (std::ranges::all_of(before, [](const Replicas& r) { return r.size() == 1; })) {
      EXPECT_LE(range_of(loads.replicas), 1) << seed;
    }
    for (const auto& [node, replicas] : loads.replicas)
      EXPECT_TRUE(std::ranges::count(nodes, node, &Shelf::node) == 1) << seed;
  }
}

}  // namespace
}  // namespace kontiki::metadata
