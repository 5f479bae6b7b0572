// A change that is answered holds on every shard of every running broker.
#include "broker/cluster/confirmations.h"

#include "broker/cluster/controller.h"
#include "sasl/scram.h"
#include "world.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

class ConfirmationsTest : public testing::Test {
 protected:
  ConfirmationsTest() {
    EXPECT_TRUE(world.wait([&] { return cluster(0, 0).level() == metadata::kLevelMax; }));
    world.create_topic("t", 1, 3);
  }
  const metadata::Cluster& cluster(std::size_t node, std::size_t shard) {
    return world.broker(node).shard(shard).cluster();
  }
  // Returns the time until the answer.
  std::int64_t change(std::size_t node, metadata::CommandBody command) {
    const std::int64_t began_us = world.sim().now_us();
    const SubmitResult result = world.submit(node, std::move(command));
    EXPECT_TRUE(result && result->error == metadata::Error::kNone);
    return world.sim().now_us() - began_us;
  }
  std::size_t a_follower() { return world.broker(0).controller().replica().is_leader() ? 1 : 0; }
  static metadata::CommandBody order(const char* group) {
    return metadata::SetGroupConfigs{group, {{"share.ordered", "true"}}, {}};
  }

  World world{{.nodes = 4, .seeds = 3, .shards = 2}};
};

TEST_F(ConfirmationsTest, EachKindOfChangeHoldsEverywhereAtItsAnswer) {
  const TopicId id = cluster(0, 0).topic("t")->id;
  const metadata::Replicas replicas = cluster(0, 0).partition("t", 0)->replicas;
  Prng prng(1);
  const std::vector<metadata::CommandBody> changes{
      metadata::CreateTopic{"u", Uuid::random(prng), {}, {replicas}},
      metadata::CreatePartitions{id, 1, {replicas}},
      metadata::SetTopicConfigs{id, {{"retention.ms", "5"}}, {}},
      metadata::MakeQueue{.changed = {{id, {{"queue.enable", "true"}}, {}}}, .holds = {{"t", id}}},
      order("g"),
      metadata::SetBrokerConfigs{metadata::kAllBrokers, {{"num.partitions", "2"}}, {}},
      metadata::SetUserCredentials{"ann", sasl::credentials_of("secret"), {}},
      metadata::SetAccessKey{"KEY", metadata::AccessKey{"ann", "secret", 1}},
      metadata::ChangeAcls{{{.principal = "User:ann", .name = "t"}}, {}},
      metadata::DeleteTopic{id}};
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const std::size_t asked = i % world.size();
    EXPECT_LT(change(asked, changes[i]), kSecond / 20) << "change " << i << " waits for no heartbeat";
    for (std::size_t node = 0; node < world.size(); ++node)
      for (std::size_t shard = 0; shard < 2; ++shard)
        EXPECT_EQ(cluster(node, shard).applied(), cluster(asked, 0).applied()) << "change " << i;
  }
}

TEST_F(ConfirmationsTest, ASlowBrokerIsWaitedFor) {
  const std::size_t slow = a_follower();
  world.node(slow).pause();
  bool is_answered = false;
  world.node(2).executor(0).post([&] {
    world.broker(2).shard(0).submit(order("g"), 30 * kSecond,
                                    [&](const SubmitResult&) { is_answered = true; });
  });
  world.sim().run_for(kSecond / 5);
  EXPECT_FALSE(is_answered);
  world.node(slow).resume();
  ASSERT_TRUE(world.wait([&] { return is_answered; }));
  EXPECT_FALSE(cluster(slow, 1).configs_of_group("g").empty());
}

TEST_F(ConfirmationsTest, ABrokerThatIsGoneHoldsNoChangeBack) {
  world.cut_off(a_follower());
  EXPECT_LT(change(2, order("g")), Confirmations::kWaitUsMax);
  EXPECT_LT(change(2, order("h")), kSecond / 20);
}

}  // namespace
}  // namespace kontiki::broker
