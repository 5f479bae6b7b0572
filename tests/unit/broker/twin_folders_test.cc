// Two data folders with one broker id never both vote.
#include "broker/cluster/controller.h"
#include "fleet.h"
#include "world.h"

#include <gmock/gmock.h>

#include <memory>
#include <string>
#include <variant>

namespace kontiki::broker {
namespace {

using testing::HasSubstr;

class TwinFolders : public testing::Test {
 protected:
  // Broker 1 is on machine "a", and its twin on "x".
  void found(std::size_t brokers) {
    fleet.found(brokers, 3);
    fleet.joiner("x", 1, {"b", "c"});
  }
  multiraft::Admission& admission(const std::string& host) { return fleet.broker(host).node().admission(); }
  std::string address_of_one() { return fleet.broker("b").shard(0).cluster().node(NodeId(1))->peer_address; }
  // The greeting of a running broker to broker 2.
  multiraft::Hello hello_of(const std::string& host) {
    multiraft::Hello hello;
    hello.node = fleet.flags(host).node_id;
    hello.slot = admission(host).self_slot();
    hello.to_slot = admission("b").self_slot();
    hello.cluster_id = admission(host).roster()->cluster_id;
    hello.incarnation = fleet.broker(host).node().incarnation();
    hello.address = fleet.flags(host).peer;
    hello.roster = admission(host).roster();
    return hello;
  }
  bool is_admitted(const multiraft::Hello& hello) {
    admission("b").consider(hello);
    return admission("b").admitted()->has(hello.slot, hello.address, hello.incarnation);
  }

  Fleet fleet;
};

TEST_F(TwinFolders, ANewMachineTakesTheIdOfADeadOneAndItsVote) {
  found(3);
  fleet.kill("a");
  fleet.start("x");
  fleet.run_for(multiraft::Admission::kTakeOverUs - kSecond);
  EXPECT_EQ(address_of_one(), "a:9093") << "it may only be restarting";
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_EQ(address_of_one(), "x:9093");
  fleet.kill("c");
  EXPECT_TRUE(fleet.submit("x", metadata::AllocateProducerIds{NodeId(1), 1}));

  fleet.start("a");
  ASSERT_TRUE(fleet.wait([&] { return !fleet.runs("a"); }));
  EXPECT_THAT(fleet.last_words("a"), HasSubstr("another folder has taken its place"));
  fleet.kill("x");
  fleet.start("c");
  fleet.flags("a").accept_old_copy = true;
  fleet.start("a");
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_EQ(address_of_one(), "a:9093");
}

TEST_F(TwinFolders, ARunningBrokerKeepsItsPlace) {
  found(3);
  multiraft::Hello other_disk = hello_of("a"), other_address = other_disk;
  other_disk.incarnation = Uuid::random(fleet.sim().prng());
  other_address.address.host = "x";
  EXPECT_FALSE(is_admitted(other_disk));
  EXPECT_FALSE(is_admitted(other_address));
  fleet.start("x");
  fleet.run_for(3 * multiraft::Admission::kTakeOverUs);
  EXPECT_FALSE(fleet.broker("x").ready());
  EXPECT_TRUE(fleet.broker("a").ready());
}

TEST_F(TwinFolders, ARetiredFolderIsRefusedAlsoAfterARestartWithoutAMajority) {
  found(3);
  const multiraft::Hello old = hello_of("a");
  fleet.kill("a");
  fleet.start("x");
  ASSERT_TRUE(fleet.wait_ready());
  for (const char* host : {"x", "b", "c"}) fleet.kill(host);
  fleet.start("b");
  fleet.run_for(2 * multiraft::Admission::kTakeOverUs);
  EXPECT_FALSE(is_admitted(old));
}

// The old folder runs on, and reaches only a broker that the new one does not reach.
TEST_F(TwinFolders, TheOldOneEndsThoughItReachesNeitherTheNewOneNorTheLeader) {
  found(4);
  fleet.cut("a", {"b", "c", "x"});
  fleet.cut("x", {"d"});
  fleet.start("x");
  ASSERT_TRUE(fleet.wait([&] { return !fleet.runs("a"); }));
  EXPECT_THAT(fleet.last_words("a"), HasSubstr("another folder has taken its place"));
}

TEST_F(TwinFolders, ARetirementTravelsAheadOfTheMetadata) {
  found(5);
  const std::string leader = fleet.leader();
  fleet.kill("e");
  fleet.cut("d", {leader});
  ASSERT_TRUE(fleet.submit(leader, metadata::RemoveNode{NodeId(5)}));
  ASSERT_TRUE(fleet.wait([&] { return !admission("d").roster()->retired.empty(); }));
  EXPECT_NE(fleet.broker("d").shard(0).cluster().node(NodeId(5)), nullptr);
}

TEST_F(TwinFolders, ANewFolderStaysInDoubtUntilABarrierAfterItsRegistration) {
  found(3);
  fleet.kill("a");
  fleet.start("x");
  ASSERT_TRUE(fleet.wait([&] { return admission("x").roster() != nullptr; }));
  fleet.run_for(kSecond);
  const auto& core = [&]() -> const raft::Core& { return fleet.broker("x").controller().replica().core(); };
  const std::uint64_t token = core().hard_state().doubt.token;
  raft::AppendRequest settling;
  settling.settles = token;
  raft::Message message{NodeId(-3), core().self(), Term(1), settling};
  ASSERT_TRUE(admission("x").lets_in(message));
  EXPECT_EQ(std::get<raft::AppendRequest>(message.body).settles, 0u);
  ASSERT_TRUE(fleet.wait_ready());
  EXPECT_NE(core().hard_state().doubt.token, token);
}

TEST_F(TwinFolders, AMemberTakesNoEntriesBeforeARetirementIsOnItsDisk) {
  found(5);
  fleet.kill("e");
  for (std::uint64_t nth = 1; nth <= 3; ++nth)
    fleet.disk("d").fail_nth(sim::DiskOp::kSync, nth, env::DiskError::kIo, "/data/cluster");
  ASSERT_TRUE(fleet.submit("a", metadata::RemoveNode{NodeId(5)}));
  ASSERT_TRUE(fleet.wait([&] { return !admission("d").roster()->retired.empty(); }));
  ASSERT_TRUE(fleet.submit("a", metadata::AllocateProducerIds{NodeId(1), 1}));
  const Index later = fleet.broker("a").shard(0).cluster().applied();
  ASSERT_TRUE(
      fleet.wait([&] { return fleet.broker("d").controller().replica().core().last_index() >= later; }));
  EXPECT_EQ(read_known_cluster(fleet.disk("d"), "/data").roster->retired.size(), 1u);
}

TEST_F(TwinFolders, TheRosterOfAnOldCopyThatWentItsOwnWayIsIgnored) {
  found(3);
  auto other = std::make_shared<multiraft::Roster>(*admission("b").roster());
  other->index = other->index + 100;
  other->members.resize(1);
  fleet.broker("b").roster_offered(other, multiraft::RosterSource::kCaller);
  EXPECT_EQ(admission("b").roster()->members.size(), 3u);
}

TEST_F(TwinFolders, TheRosterOfCopiesDoesNotMoveABrokerThatRuns) {
  found(3);
  auto other = std::make_shared<multiraft::Roster>(*admission("b").roster());
  other->index = other->index + 100;
  other->members.front().address.host = "x";
  const auto address_after_offer = [&] {
    fleet.broker("b").roster_offered(other, multiraft::RosterSource::kCaller);
    return admission("b").roster()->member(NodeId(1))->address.host;
  };
  EXPECT_EQ(address_after_offer(), "a");
  fleet.kill("a");
  fleet.run_for(kSecond);
  EXPECT_EQ(address_after_offer(), "x");
}

}  // namespace
}  // namespace kontiki::broker
