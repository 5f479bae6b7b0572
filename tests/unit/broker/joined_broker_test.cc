// Brokers that are none of the seeds: they learn of the metadata, vote on it where the seeds are few, and are
// otherwise as good as the others.

#include "base/log.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/controller.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/describe_quorum.h"
#include "kafka/messages/unregister_broker.h"
#include "sim/cluster/process_exit.h"
#include "world.h"

#include <gmock/gmock.h>

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::broker {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

metadata::CreateTopic topic_on(const std::vector<std::size_t>& nodes, World& world) {
  metadata::Replicas replicas;
  for (const std::size_t node : nodes) replicas.push_back(World::node_id(node));
  return {.name = "t", .id = Uuid::random(world.sim().prng()), .configs = {}, .partitions = {replicas}};
}

void produce(World& world, const std::string& value) {
  ASSERT_TRUE(world.wait_leader("t", 0));
  TestClient client = world.client(*world.leader("t", 0));
  EXPECT_EQ(only(client.call(produce_of("t", 0, batch_of({value})), 9)).error_code, kafka::ErrorCode::kNone);
}

std::vector<std::string> read(World& world) {
  if (!world.wait_leader("t", 0)) return {"nobody leads"};
  TestClient client = world.client(*world.leader("t", 0));
  return values_of(only(client.call(fetch_of("t", 0, 0), 12)));
}

// Of the metadata, as its leader has them.
Configuration members(World& world) {
  for (std::size_t i = 0; i < world.size(); ++i)
    if (world.runs(i) && world.broker(i).controller().replica().is_leader())
      return world.broker(i).controller().replica().core().configuration();
  return {};
}
std::vector<NodeId> learners(World& world) {
  return members(world).learners;
}

bool wait_for_votes(World& world, const std::vector<NodeId>& voters) {
  return world.wait([&] { return members(world).voters == voters && members(world).outgoing.empty(); });
}

const NodeId kSeed = metadata::Seeds::member(0);

TEST(JoinedBroker, ServesPartitionsWithoutAVoteOnTheMetadata) {
  World world({.nodes = 5, .seeds = 3, .shards = 2});
  ASSERT_TRUE(world.wait_ready());
  EXPECT_THAT(learners(world), ElementsAre(World::node_id(3), World::node_id(4)));
  // The two have only heard of each other from the metadata.
  ASSERT_EQ(world.submit(4, topic_on({3, 4, 0}, world))->error, metadata::Error::kNone);
  produce(world, "one");
  world.crash(0);
  world.crash(1);  // two of three seeds: the metadata stands still, the partition does not
  produce(world, "two");
  EXPECT_THAT(read(world), ElementsAre("one", "two"));
  world.start(0);
  world.crash(3);
  world.crash(4);
  world.start(4);
  produce(world, "three");
  EXPECT_THAT(read(world), ElementsAre("one", "two", "three"));
}

// One broker that got company: two more.
class GrownCluster : public testing::Test {
 protected:
  GrownCluster() {
    EXPECT_TRUE(world.wait_ready());
    EXPECT_TRUE(wait_for_votes(world, {kSeed, World::node_id(2), World::node_id(1)}));
    EXPECT_EQ(world.submit(1, topic_on({0, 1, 2}, world))->error, metadata::Error::kNone);
    produce(world, "one");
  }
  World world{{.nodes = 3, .seeds = 1}};
};

TEST_F(GrownCluster, DoesNotNeedTheFirstBroker) {
  world.crash(0);
  produce(world, "two");
  metadata::CreateTopic more = topic_on({1, 2}, world);
  more.name = "more";
  EXPECT_EQ(world.submit(2, more)->error, metadata::Error::kNone);
  EXPECT_FALSE(view_of(world.broker(1).shard(0)).is_cut_off());
  world.crash(2);
  ASSERT_TRUE(world.wait([&] { return world.broker(1).node().alive().size() == 1; }));
  EXPECT_TRUE(view_of(world.broker(1).shard(0)).is_cut_off());
  // None of those that are left is named by the list of seeds: they know each other from before.
  world.crash(1);
  world.start(1);
  world.start(2);
  ASSERT_TRUE(world.wait_ready());
  produce(world, "three");
  world.start(0);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_THAT(read(world), ElementsAre("one", "two", "three"));
}

// It does not know what it voted.
TEST_F(GrownCluster, DoubtsWhoLostItsVote) {
  world.crash(2);
  world.crash(1);
  world.node(1).disk().wipe();
  world.start(1);
  world.sim().run_for(10 * kSecond);
  EXPECT_TRUE(world.broker(1).controller().replica().core().in_doubt());
  EXPECT_EQ(world.broker(0).controller().leader(), kNoNode) << "two of three, but one of them cannot vote";
  world.start(2);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_TRUE(world.wait([&] { return !world.broker(1).controller().replica().core().in_doubt(); }));
}

TEST_F(GrownCluster, FillsTheFirstBrokerWhenItsDiskWasReplaced) {
  world.crash(0);
  world.node(0).disk().wipe();
  world.start(0);
  ASSERT_TRUE(world.wait_ready());
  ASSERT_TRUE(world.wait([&] {
    PartitionHost* host = world.host(0, "t", 0);
    return host != nullptr && host->replica() != nullptr && !host->replica()->core().in_doubt();
  }));
  world.crash(1);
  produce(world, "two");
  EXPECT_THAT(read(world), ElementsAre("one", "two"));
}

TEST_F(GrownCluster, IsNotFoundedAgainByAFirstBrokerThatWasBeingFilled) {
  world.crash(0);
  world.node(0).disk().wipe();
  world.start(0);
  const auto& metadata = [this]() -> const raft::Core& {
    return world.broker(0).controller().replica().core();
  };
  ASSERT_TRUE(world.wait([&] { return metadata().persisted() > Index(0); }));
  ASSERT_TRUE(metadata().in_doubt());
  for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  world.start(0);
  world.sim().run_for(10 * kSecond);
  EXPECT_TRUE(metadata().in_doubt());
  world.start(1);
  world.start(2);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_FALSE(metadata().in_doubt());
  EXPECT_THAT(read(world), ElementsAre("one"));
}

// Nobody tells it that it had data, unless it was started with --join.
TEST_F(GrownCluster, IsNotOverwrittenByAFirstBrokerThatBeginsAnew) {
  const auto start_anew = [this] {
    world.crash(0);
    world.node(0).disk().wipe();
    for (const std::size_t i : {1, 2}) world.sim().network().cut(World::name(0), World::name(i));
    world.start(0);
    world.sim().run_for(10 * kSecond);
    const bool is_ready = world.broker(0).ready();
    for (const std::size_t i : {1, 2}) world.sim().network().heal(World::name(0), World::name(i));
    world.sim().run_for(10 * kSecond);
    return is_ready;
  };
  ASSERT_TRUE(start_anew());
  EXPECT_EQ(world.broker(0).shard(0).cluster().topic("t"), nullptr);
  EXPECT_EQ(world.broker(0).node().alive().size(), 1u);
  for (const std::size_t i : {1, 2}) {  // to start them again is what anybody would try
    world.crash(i);
    world.start(i);
  }
  ASSERT_TRUE(world.wait([&] { return world.broker(1).ready() && world.broker(2).ready(); }));
  EXPECT_EQ(world.broker(0).node().alive().size(), 1u);
  produce(world, "two");
  world.is_founded();
  EXPECT_FALSE(start_anew());
  ASSERT_TRUE(world.wait_ready());
  EXPECT_THAT(read(world), ElementsAre("one", "two"));
}

TEST(JoinedBroker, ComesBackWithAnEmptyDisk) {
  World world({.nodes = 4, .seeds = 3, .shards = 2});
  ASSERT_TRUE(world.wait_ready());
  ASSERT_EQ(world.submit(3, topic_on({3, 0, 1}, world))->error, metadata::Error::kNone);
  produce(world, "one");
  world.crash(3);
  world.node(3).disk().wipe();
  world.start(3);
  ASSERT_TRUE(world.wait_ready());
  ASSERT_TRUE(world.wait([&] {
    PartitionHost* host = world.host(3, "t", 0);
    return host != nullptr && !host->replica()->core().in_doubt() && host->replica()->applied() > Index(1);
  }));
  world.crash(0);
  produce(world, "two");
  EXPECT_THAT(read(world), ElementsAre("one", "two"));
}

// Starts node 3 of the world at another address, with its own disk or another.
class MovedJoiner : public testing::Test {
 protected:
  MovedJoiner() {
    EXPECT_TRUE(world.wait_ready());
    EXPECT_EQ(world.submit(3, topic_on({3, 0, 1}, world))->error, metadata::Error::kNone);
    produce(world, "one");
  }
  ~MovedJoiner() override {
    if (elsewhere.running()) elsewhere.crash();
    moved.reset();
    world.node(3).disk().crash_process();
  }
  void start_elsewhere(sim::SimDisk& disk) {
    elsewhere.start();
    BrokerOptions options = world.options_of(3);
    options.kafka.host = options.peer.host = "elsewhere";
    ++options.seed;
    auto started =
        Broker::start(elsewhere.clock(), disk, elsewhere.network(), elsewhere.executors(), options);
    ASSERT_TRUE(started) << started.error().message;
    moved = std::move(*started);
  }

  const sim::FatalThrows fatal_throws;
  World world{{.nodes = 4, .seeds = 3, .shards = 2}};
  sim::SimNode& elsewhere = world.sim().add_node("elsewhere", 2);
  std::unique_ptr<Broker> moved;
};

TEST_F(MovedJoiner, IsFoundWhereItIsNow) {
  world.crash(3);
  start_elsewhere(world.node(3).disk());
  ASSERT_TRUE(world.wait([&] { return moved->ready(); }));
  world.crash(0);  // so that its replica is needed
  produce(world, "two");
  const metadata::Node* known = world.broker(1).shard(0).cluster().node(World::node_id(3));
  EXPECT_EQ(known->peer_address, "elsewhere:9093");
}

// With another disk at another address it may be anybody.
TEST_F(MovedJoiner, IsNotReplacedByAStranger) {
  static bool is_refused;
  is_refused = false;
  set_log_sink(
      [](LogLevel, std::string_view line) { is_refused |= line.contains("has another data folder"); },
      LogLevel::kWarning);
  start_elsewhere(elsewhere.disk());
  world.sim().run_for(10 * kSecond);
  set_log_sink(nullptr, LogLevel::kError);
  EXPECT_TRUE(is_refused) << "its connections must end at the greeting";
  EXPECT_FALSE(moved->ready());
  produce(world, "two");
  world.crash(0);
  produce(world, "three");
  EXPECT_THAT(read(world), ElementsAre("one", "two", "three"));
}

// The other one has no vote, so nobody can say what was decided last.
TEST(JoinedBroker, KeepsWhatItHasWhenTheOnlySeedLosesItsData) {
  World world({.nodes = 2, .seeds = 1});
  ASSERT_TRUE(world.wait_ready());
  ASSERT_EQ(world.submit(0, topic_on({1}, world))->error, metadata::Error::kNone);
  produce(world, "one");
  EXPECT_THAT(members(world).voters, ElementsAre(kSeed)) << "two votes are worse than one";
  const std::size_t joined = 1;
  world.crash(0);
  world.node(0).disk().wipe();
  world.start(0);
  world.sim().run_for(10 * kSecond);
  EXPECT_FALSE(world.broker(0).ready());
  TestClient client = world.client(joined);
  EXPECT_THAT(values_of(only(client.call(fetch_of("t", 0, 0), 12))), ElementsAre("one"));
  const LogId log_id = world.broker(joined).shard(0).cluster().topic("t")->partitions.front().log_id;
  world.crash(joined);  // to start it again is what anybody would try
  world.start(joined);
  world.sim().run_for(10 * kSecond);
  EXPECT_FALSE(world.broker(0).ready());
  const auto orphans = world.broker(joined).node().shard(0).orphans();
  EXPECT_EQ(orphans, std::vector{log_id}) << "what it has is still there";
}

kafka::ErrorCode unregister(World& world, std::size_t broker) {
  TestClient client = world.client(0);
  kafka::UnregisterBrokerRequest request;
  request.broker_id = World::node_id(broker).value;
  const auto response = client.call(request, 0);
  EXPECT_EQ(response.error_message.has_value(), response.error_code != kafka::ErrorCode::kNone);
  return response.error_code;
}

TEST(JoinedBroker, IsRemovedWhenItHasNothingAndMayComeAgain) {
  World world({.nodes = 5, .seeds = 3});
  ASSERT_TRUE(world.wait_ready());
  ASSERT_EQ(world.submit(0, topic_on({3, 0, 1}, world))->error, metadata::Error::kNone);
  produce(world, "one");
  using kafka::ErrorCode;
  EXPECT_EQ(unregister(world, 0), ErrorCode::kInvalidRequest) << "it votes";
  EXPECT_EQ(unregister(world, 3), ErrorCode::kInvalidRequest) << "it runs";
  world.crash(3);
  ASSERT_TRUE(world.wait(
      [&] { return !std::ranges::binary_search(world.broker(0).node().alive(), World::node_id(3)); }));
  EXPECT_EQ(unregister(world, 3), ErrorCode::kInvalidRequest) << "it has a replica";
  const TopicId topic = world.broker(0).shard(0).cluster().topic("t")->id;
  const metadata::Replicas others{World::node_id(4), World::node_id(0), World::node_id(1)};
  ASSERT_EQ(world.submit(0, metadata::ReassignPartition{topic, 0, others})->error, metadata::Error::kNone);
  ASSERT_TRUE(world.wait([&] { return world.broker(0).shard(0).cluster().reassigning().empty(); }));
  EXPECT_EQ(unregister(world, 3), ErrorCode::kNone);
  EXPECT_EQ(unregister(world, 3), ErrorCode::kBrokerIdNotRegistered);
  ASSERT_TRUE(world.wait([&] { return learners(world) == std::vector{World::node_id(4)}; }));
  world.node(3).disk().wipe();
  world.start(3);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_THAT(learners(world), ElementsAre(World::node_id(3), World::node_id(4)));
  EXPECT_THAT(read(world), ElementsAre("one"));
}

TEST(JoinedBroker, LeavesItsVoteToAnotherOneWhenItIsRemoved) {
  World world({.nodes = 4, .seeds = 1});
  world.crash(3);
  const NodeId five = World::node_id(3), eleven = World::node_id(2), fortytwo = World::node_id(1);
  ASSERT_TRUE(wait_for_votes(world, {kSeed, eleven, fortytwo}));
  world.start(3);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_THAT(learners(world), ElementsAre(five));
  const auto remove = [&world](std::size_t broker) {
    world.crash(broker);
    const bool is_removed = world.wait([&] { return unregister(world, broker) == kafka::ErrorCode::kNone; });
    const Configuration left = members(world);
    EXPECT_FALSE(left.is_voter(World::node_id(broker))) << "another one may be stopped right away";
    return is_removed;
  };
  ASSERT_TRUE(remove(2));
  EXPECT_TRUE(wait_for_votes(world, {kSeed, five, fortytwo}));
  ASSERT_TRUE(remove(1));
  EXPECT_TRUE(wait_for_votes(world, {kSeed}));
  world.node(2).disk().wipe();
  world.start(2);
  EXPECT_TRUE(wait_for_votes(world, {kSeed, five, eleven}));
}

// The others are a majority only once somebody has taken the vote over.
TEST(JoinedBroker, IsNotGoneBeforeItsVote) {
  World world({.nodes = 4, .seeds = 1});
  world.crash(3);
  ASSERT_TRUE(wait_for_votes(world, {kSeed, World::node_id(2), World::node_id(1)}));
  world.start(3);
  ASSERT_TRUE(world.wait_ready());
  world.crash(3);
  world.crash(2);
  ASSERT_TRUE(world.wait([&] { return world.broker(0).node().alive().size() == 2; }));
  TestClient client = world.client(0);
  kafka::UnregisterBrokerRequest request;
  request.broker_id = World::node_id(2).value;
  const auto id = client.send(request, 0);
  world.sim().run_for(10 * kSecond);
  EXPECT_EQ(client.answers(), 0u);
  world.start(3);
  EXPECT_EQ(client.receive<kafka::UnregisterBrokerRequest>(id, 0).error_code, kafka::ErrorCode::kNone);
  EXPECT_TRUE(wait_for_votes(world, {kSeed, World::node_id(3), World::node_id(1)}));
}

TEST(JoinedBroker, IsAnObserverOfTheMetadata) {
  World world({.nodes = 4, .seeds = 3});
  ASSERT_TRUE(world.wait_ready());
  kafka::DescribeQuorumRequest request;
  request.topics.push_back({"__cluster_metadata", {{0}}});
  for (const std::size_t asked : {0, 3}) {
    TestClient client = world.client(asked);
    const auto answer = client.call(request, 2);
    const auto& partition = answer.topics.at(0).partitions.at(0);
    EXPECT_EQ(partition.current_voters.size(), 3u);
    ASSERT_EQ(partition.observers.size(), 1u);
    EXPECT_EQ(partition.observers[0].replica_id, World::node_id(3).value);
    EXPECT_GT(partition.observers[0].log_end_offset, 0);
  }
}

}  // namespace
}  // namespace kontiki::broker
