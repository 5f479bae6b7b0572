// A cluster's metadata with the healing of its leader, and brokers that are only facts.
#pragma once

#include "builder.h"
#include "metadata/placement/healing.h"
#include "metadata/replay_levels.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::metadata {

class HealingFixture : public testing::Test, public Built {
 public:
  using Life = BrokerFacts::Life;
  static constexpr std::int64_t kHealAfterMs = 900'000;
  static constexpr std::int64_t kGiB = std::int64_t{1} << 30;

  HealingFixture() {
    facts.has_leader = [](LogId) { return true; };
    facts.heal_after_ms = kHealAfterMs;
    apply(RaiseLevel{kLevelOfHealing});
  }

  void add_broker(std::int32_t id, const std::string& rack = "") {
    Node node = node_of(id);
    node.rack = rack;
    apply(RegisterNode{node});
    broker(id) = {Life::kRuns, kHealAfterMs, 1000 * kGiB};
  }
  void add_brokers(std::int32_t count) {
    for (std::int32_t id = 1; id <= count; ++id) add_broker(id);
  }
  BrokerFacts& broker(std::int32_t id) { return facts.brokers[NodeId(id)]; }
  void lose(std::int32_t id) { broker(id) = {Life::kLost}; }

  // The topic "t", unless it has another number.
  void add_topic(const std::vector<Replicas>& partitions, std::uint8_t number = 0, bool is_by_hand = false) {
    const std::string name = number == 0 ? "t" : "t" + std::to_string(number);
    ASSERT_EQ(error_of(CreateTopic{name, uuid(number), {}, partitions, is_by_hand}), Error::kNone);
  }
  const PartitionInfo& info(std::int32_t partition = 0) { return *cluster.partition("t", partition); }
  std::size_t replicas_on(std::int32_t id) const {
    std::size_t count = 0;
    for (const auto& [name, topic] : cluster.topics())
      for (const PartitionInfo& one : topic.partitions) count += has(one.target(), NodeId(id)) ? 1 : 0;
    return count;
  }

  void plan() {
    facts.now_ms += kHealAfterMs;
    const auto round = healing.begin_round(cluster, facts);
    if (round == nullptr) return;
    while (!round->read(cluster, facts)) {
    }
    for (const auto& [id, logs] : round->take_questions()) {
      std::vector<std::int64_t> sizes;
      for (const LogId log_id : logs)
        sizes.push_back(has(cluster.partition(log_id).value().info().adding(), id) ? copied_bytes
                                                                                   : partition_bytes);
      round->set_sizes(id, sizes);
    }
    healing.sized(*round);
    while (!round->plan(cluster)) {
    }
    healing.finish(*round, cluster, facts);
  }
  // Returns the number of decisions.
  std::size_t decide() {
    const std::vector<Healing::Decision> decisions = healing.decide(cluster, facts);
    for (const Healing::Decision& decision : decisions) {
      EXPECT_EQ(error_of(decision.command), Error::kNone) << decision.text;
      healing.answered(decision.log_id);
      last_text = decision.text;
    }
    return decisions.size();
  }
  std::size_t plan_and_decide() {
    plan();
    return decide();
  }
  void finish_moves() {
    while (!cluster.reassigning().empty()) {
      const PartitionRef ref = cluster.partition(*cluster.reassigning().begin()).value();
      apply(FinishReassignment{ref.topic->id, ref.partition, ref.info().reassignments, Term(1)});
    }
  }
  // Returns the number of decisions.
  std::size_t settle() {
    std::size_t all = 0;
    for (int round = 0; round < 100; ++round) {
      const std::size_t count = plan_and_decide();
      finish_moves();
      if (count == 0) return all;
      all += count;
    }
    ADD_FAILURE() << "the cluster never rests";
    return all;
  }

  ClusterFacts facts;
  Healing healing;
  std::int64_t partition_bytes = 1000;
  std::int64_t copied_bytes = 0;  // of each new replica
  std::string last_text;
};

}  // namespace kontiki::metadata
