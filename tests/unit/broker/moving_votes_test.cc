// After the founding, seeds are only addresses, and the votes on the metadata go to the brokers that run.
#include "broker/cluster/controller.h"
#include "fleet.h"
#include "kafka/messages/unregister_broker.h"
#include "world.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <string>

namespace kontiki::broker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class MovingVotes : public testing::Test {
 protected:
  // Whether the metadata takes a change.
  bool decides(const std::string& host) {
    return fleet.submit(host, metadata::AllocateProducerIds{fleet.flags(host).node_id, 1});
  }
  bool remove(const std::string& host, const std::string& asked) {
    fleet.kill(host);
    fleet.run_for(kSecond);
    TestClient client(fleet.sim(), asked, 9092);
    kafka::UnregisterBrokerRequest request;
    request.broker_id = fleet.flags(host).node_id.value;
    return client.call(request, 0).error_code == kafka::ErrorCode::kNone;
  }
  void restart(const std::string& host) {
    fleet.kill(host);
    fleet.start(host);
  }
  NodeId name_of(const std::string& host) { return fleet.broker(host).controller().replica().core().self(); }
  const metadata::Cluster& cluster_at(const std::string& host) {
    return fleet.broker(host).shard(0).cluster();
  }

  Fleet fleet;
};

TEST_F(MovingVotes, FiveBrokersSurviveTwoDeathsInTurnAndTheDeadReturnAsLearners) {
  fleet.found(5, 3);
  fleet.kill("a");
  fleet.run_for(Fleet::kHealAfterUs - kSecond);
  EXPECT_THAT(fleet.voters(), ElementsAre(1, 2, 3)) << "a shorter absence moves nothing";
  ASSERT_TRUE(fleet.wait_for_voters({2, 3, 4}));
  fleet.kill("b");
  EXPECT_TRUE(decides("e"));
  ASSERT_TRUE(fleet.wait_for_voters({3, 4, 5}));

  // They were a majority of the seeds, and still decide nothing alone.
  for (const char* host : {"a", "b"}) {
    fleet.cut(host, {"c", "d", "e"});
    fleet.start(host);
  }
  EXPECT_FALSE(fleet.wait([&] { return fleet.leader() < "c"; }, 5 * kSecond));
  fleet.sim().network().heal_all();
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_THAT(fleet.voters(), ElementsAre(3, 4, 5));
  fleet.kill("e");
  EXPECT_TRUE(fleet.wait_for_voters({2, 3, 4}));
}

TEST_F(MovingVotes, StayWhileHealingIsOff) {
  fleet.found(4, 3);
  ASSERT_TRUE(
      fleet.submit("a", metadata::SetBrokerConfigs{metadata::kAllBrokers, {{"heal.after.ms", "0"}}, {}}));
  fleet.kill("a");
  fleet.run_for(2 * Fleet::kHealAfterUs);
  EXPECT_THAT(fleet.voters(), ElementsAre(1, 2, 3));
}

TEST_F(MovingVotes, AGrownClusterAdmitsABrokerWhileItsFirstOneIsDead) {
  fleet.found(3, 1);
  ASSERT_TRUE(fleet.wait_for_voters({1, 2, 3}));
  fleet.kill("a");
  ASSERT_TRUE(fleet.wait([&] { return !fleet.leader().empty(); }));
  fleet.joiner("x", 9, {fleet.leader() == "b" ? "c" : "b"});
  fleet.start("x");
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_TRUE(fleet.wait_for_voters({2, 3, 9}));
}

TEST_F(MovingVotes, BrokersRestartWithOldFlagsAfterAllSeedsAreRemoved) {
  fleet.found(6, 3);
  for (const char* host : {"a", "b", "c"}) ASSERT_TRUE(remove(host, "f")) << host;
  EXPECT_THAT(fleet.voters(), ElementsAre(4, 5, 6));
  for (const char* host : {"d", "e", "f"}) fleet.kill(host);
  fleet.disk("f").wipe();
  for (const char* host : {"d", "e", "f"}) fleet.start(host);
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_TRUE(decides("f"));
}

TEST_F(MovingVotes, ARemovedSeedStaysOutAndItsSlotNeverReturns) {
  fleet.found(4, 3);
  ASSERT_TRUE(remove("a", "d"));
  EXPECT_THAT(fleet.voters(), ElementsAre(2, 3, 4));
  fleet.start("a");
  ASSERT_TRUE(fleet.wait([&] { return !fleet.runs("a"); }));
  EXPECT_THAT(fleet.last_words("a"), HasSubstr("was removed from the cluster"));
  EXPECT_EQ(cluster_at("b").node(NodeId(1)), nullptr);

  fleet.flags("a").rejoin = true;
  fleet.start("a");
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_EQ(name_of("a"), NodeId(1));
  restart("a");
  ASSERT_TRUE(fleet.wait_ready());
  ASSERT_TRUE(fleet.runs("a")) << fleet.last_words("a");

  ASSERT_TRUE(remove("b", "d"));
  fleet.disk("b").wipe();
  fleet.start("b");  // with --seeds
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_EQ(name_of("b"), NodeId(2));
  EXPECT_THAT(fleet.voters(), ElementsAre(1, 3, 4));
}

TEST_F(MovingVotes, SeedsThatAllLostTheirDisksFoundNoSecondCluster) {
  fleet.found(6, 3);
  const Uuid id = cluster_at("f").cluster_id();
  for (const std::int32_t seed : {1, 2, 3})
    ASSERT_TRUE(fleet.submit("f", metadata::MarkBroker{.node = NodeId(seed)}));
  ASSERT_TRUE(fleet.wait_for_voters({4, 5, 6}));
  for (const char* host : {"a", "b", "c"}) fleet.kill(host);
  fleet.run_for(3 * kSecond);
  for (const char* host : {"a", "b", "c"}) {
    fleet.disk(host).wipe();
    fleet.sim().network().cut(host, "d");
    fleet.sim().network().cut(host, "e");
    // The seeds meet each other long before they meet this broker.
    fleet.sim().network().set_link("f", host, {.latency_min_us = 40'000, .latency_max_us = 40'000});
    fleet.start(host);
  }
  fleet.run_for(2 * kSecond);
  fleet.sim().network().heal_all();
  ASSERT_TRUE(fleet.wait_ready());
  for (const char* host : {"a", "b", "c"}) EXPECT_EQ(cluster_at(host).cluster_id(), id);
}

TEST_F(MovingVotes, TheOnlyVoterCanLeave) {
  fleet.found(2, 1);
  ASSERT_TRUE(fleet.submit("a", metadata::MarkBroker{.node = NodeId(1)}));
  ASSERT_TRUE(fleet.wait_for_voters({2}));
  ASSERT_TRUE(remove("a", "b"));
  fleet.run_for(kSecond);
  fleet.flags("b").seeds = {fleet.flags("b").peer};
  fleet.flags("b").is_alone = true;
  restart("b");
  ASSERT_TRUE(fleet.wait_ready());
  ASSERT_TRUE(fleet.runs("b")) << fleet.last_words("b");
  EXPECT_TRUE(decides("b"));
}

TEST_F(MovingVotes, ABrokerMendsItsDamagedRoster) {
  fleet.found(3, 3);
  fleet.joiner("x", 9, {"b"});
  fleet.start("x");
  ASSERT_TRUE(fleet.wait_ready());
  for (const char* host : {"x", "a"}) {
    fleet.kill(host);
    ASSERT_TRUE(fleet.disk(host).flip_bit("/data/cluster", 30, 1));
    fleet.start(host);
    ASSERT_TRUE(fleet.wait_ready());
    ASSERT_TRUE(fleet.runs(host)) << fleet.last_words(host);
    EXPECT_TRUE(fleet.wait([&] { return read_known_cluster(fleet.disk(host), "/data").roster != nullptr; }));
  }
}

// By its flags it would have another seed's slot.
TEST_F(MovingVotes, ASeedWithoutItsRosterNeverVotesUnderAnotherName) {
  fleet.found(3, 3);
  fleet.kill("a");
  ASSERT_TRUE(fleet.disk("a").flip_bit("/data/cluster", 30, 1));
  fleet.seed("a", 1, {"0", "a", "b"});
  fleet.start("a");
  ASSERT_TRUE(fleet.wait([&] { return !fleet.runs("a"); }));
  EXPECT_THAT(fleet.last_words("a"), HasSubstr("start the broker again"));
  fleet.start("a");
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_EQ(name_of("a"), metadata::Seeds::member(0));
}

TEST_F(MovingVotes, FlagsThatWouldSplitBrokersSilentlyAreRefused) {
  fleet.found(3, 3);
  fleet.seed("c", 3, {"c"}).is_alone = true;
  restart("c");
  EXPECT_THAT(fleet.last_words("c"), HasSubstr("a cluster with other brokers"));

  fleet.seed("x", 9, {"x"});
  fleet.start("x");
  ASSERT_TRUE(fleet.wait_ready());
  fleet.run_for(kSecond);
  fleet.joiner("x", 9, {"a"});
  restart("x");
  EXPECT_THAT(fleet.last_words("x"), HasSubstr("it needs an empty folder"));
}

}  // namespace
}  // namespace kontiki::broker
