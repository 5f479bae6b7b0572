// Three brokers: what is acknowledged survives, retries make no duplicates, and no answer is another's.

#include "broker/cluster/placement/metadata_members.h"
#include "broker/replicas/partition_host.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/metadata.h"
#include "world.h"

#include <gmock/gmock.h>

#include <functional>
#include <optional>
#include <set>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;

TEST(Cluster, FormsAndEveryShardOfEveryBrokerHasTheSameMetadata) {
  World world(kThree);
  world.create_topic("t", 6, 3);
  world.sim().run_for(kSecond);
  const metadata::Cluster& first = world.broker(0).shard(0).cluster();
  EXPECT_FALSE(first.cluster_id().is_zero());
  EXPECT_EQ(first.nodes().size(), 3u);
  for (std::size_t i = 0; i < 3; ++i)
    for (std::size_t shard = 0; shard < 2; ++shard) {
      EXPECT_TRUE(world.broker(i).shard(shard).cluster() == first);
      EXPECT_EQ(world.broker(i).shard(shard).quorum().leader, world.broker(0).shard(0).quorum().leader);
      EXPECT_EQ(world.broker(i).shard(shard).alive().size(), 3u);
    }
  EXPECT_NE(world.broker(0).shard(0).quorum().leader, kNoNode);
}

TEST(Cluster, NewPartitionsAreLedByTheirFirstReplicas) {
  World world(kThree);
  world.create_topic("t", 6, 3);
  std::set<std::size_t> leaders;
  for (std::int32_t p = 0; p < 6; ++p) leaders.insert(*world.leader("t", p));
  EXPECT_EQ(leaders.size(), 3u);
}

TEST(Cluster, AFollowerSaysWhoLeadsAndServesNothing) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  world.sim().run_for(kSecond);
  const std::size_t leader = *world.leader("t", 0);
  TestClient client = world.client(other_than(leader));
  const auto produced = client.call(produce_of("t", 0, batch_of({"x"})), 10);
  EXPECT_EQ(only(produced).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(only(produced).current_leader.leader_id, World::node_id(leader).value);
  ASSERT_EQ(produced.node_endpoints.size(), 1u);
  EXPECT_EQ(produced.node_endpoints[0].host, World::name(leader));
  EXPECT_EQ(produced.node_endpoints[0].port, 9092);

  const auto fetched = only(client.call(fetch_of("t", 0, 0, 5000), 12));
  EXPECT_EQ(fetched.error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(fetched.current_leader.leader_id, World::node_id(leader).value);

  kafka::ListOffsetsRequest offsets;
  offsets.topics.push_back({.name = "t", .partitions = {{.partition_index = 0, .timestamp = -1}}});
  EXPECT_EQ(client.call(offsets, 7).topics[0].partitions[0].error_code, ErrorCode::kNotLeaderOrFollower);
}

class Metadata {
 public:
  explicit Metadata(World& world) : world_(world) {}

  // None if the broker ends the connection.
  std::optional<kafka::MetadataResponse> ask(std::size_t broker, const std::vector<std::string>& topics) {
    kafka::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    for (const auto& name : topics) request.topics->emplace_back().name = name;
    return send(broker, request);
  }
  std::optional<kafka::MetadataResponse> ask_for_all(std::size_t broker) {
    kafka::MetadataRequest request;
    request.topics.reset();
    return send(broker, request);
  }
  // -1 if it knows none, -2 if it ends the connection.
  int leader(std::size_t broker, const std::string& topic) {
    const auto answer = ask(broker, {topic});
    return answer ? answer->topics.at(0).partitions.at(0).leader_id : -2;
  }
  bool wait_leader(std::size_t broker, const std::string& topic, const std::function<bool(int)>& holds) {
    return wait([&] { return holds(leader(broker, topic)); });
  }
  bool wait(const std::function<bool()>& holds) {
    for (int tries = 0; tries < 100; ++tries) {
      if (holds()) return true;
      world_.sim().run_for(100'000);
    }
    return false;
  }

 private:
  std::optional<kafka::MetadataResponse> send(std::size_t broker, const kafka::MetadataRequest& request) {
    TestClient client = world_.client(broker);
    return client.try_receive<kafka::MetadataRequest>(client.send(request, 12), 12);
  }

  World& world_;
};

// What it could say would keep clients from those who know better.
TEST(Cluster, ABrokerThatIsCutOffSendsAwayWhoAsksForWhatItDoesNotKnow) {
  World world(kThree);
  world.create_topic("all", 1, 3);
  world.create_topic("own", 1, 1);
  Metadata metadata(world);
  const std::size_t lonely = *world.leader("own", 0);
  const std::size_t other = other_than(lonely);
  const int self = World::node_id(lonely).value;
  const auto is_any = [](int leader) { return leader >= 0; };
  const auto is_other = [&](int leader) { return leader >= 0 && leader != self; };
  ASSERT_TRUE(metadata.wait_leader(lonely, "all", is_any));

  world.sim().network().isolate(World::name(lonely));
  world.sim().network().heal(World::name(lonely), "client");
  ASSERT_TRUE(metadata.wait_leader(other, "all", is_other));
  ASSERT_TRUE(metadata.wait_leader(lonely, "all", [](int leader) { return leader == -2; }));
  EXPECT_FALSE(metadata.ask(lonely, {"own", "all"}));
  EXPECT_FALSE(metadata.ask(lonely, {"new"}));
  EXPECT_FALSE(metadata.ask(lonely, {}));
  EXPECT_FALSE(metadata.ask_for_all(lonely));
  EXPECT_EQ(metadata.leader(lonely, "own"), self) << "nobody else can lead it";
  EXPECT_EQ(metadata.ask(lonely, {"own"})->brokers.size(), 3u) << "the client will need the others";
  EXPECT_EQ(metadata.leader(other, "own"), -1) << "the majority says what is the case";

  world.sim().network().heal_all();
  EXPECT_TRUE(metadata.wait_leader(lonely, "all", is_other));
  EXPECT_TRUE(metadata.ask_for_all(lonely));
}

TEST(Cluster, ABrokerThatIsCutOffDoesNotSayThatThereAreNoTopics) {
  World world(kThree);
  Metadata metadata(world);
  ASSERT_TRUE(metadata.ask_for_all(0));
  world.sim().network().isolate(World::name(0));
  world.sim().network().heal(World::name(0), "client");
  EXPECT_TRUE(metadata.wait([&] { return !metadata.ask_for_all(0); }));
  world.sim().network().heal_all();
  EXPECT_TRUE(metadata.wait([&] { return metadata.ask_for_all(0).has_value(); }));
}

TEST(Cluster, ADeadLeaderIsReplacedAndAnIdempotentRetryYieldsNoDuplicate) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    World world({.nodes = 3, .shards = 2, .seed = seed});
    world.create_topic("t", 1, 3);
    const std::size_t leader = *world.leader("t", 0);
    const Slice first = batch_of({"a", "b"}, {ProducerId(9), 0, 0});
    const Slice second = batch_of({"c"}, {ProducerId(9), 0, 2});
    {
      TestClient client = world.client(leader);
      EXPECT_EQ(only(client.call(produce_of("t", 0, first), 9)).base_offset, 0);
      client.send(produce_of("t", 0, second), 9);  // its answer is never seen
      world.sim().run_for(static_cast<std::int64_t>(seed) * 200);
    }
    world.crash(leader);
    const std::int64_t died = world.sim().now_us();
    ASSERT_TRUE(world.wait_leader("t", 0));
    EXPECT_LT(world.sim().now_us() - died, kSecond) << "a dead leader costs milliseconds";
    const std::size_t next = *world.leader("t", 0);
    TestClient client = world.client(next);
    EXPECT_EQ(only(client.call(produce_of("t", 0, second), 9)).base_offset, 2);
    EXPECT_EQ(only(client.call(produce_of("t", 0, first), 9)).base_offset, 0);
    EXPECT_THAT(values_of(only(client.call(fetch_of("t", 0, 0), 12))), ElementsAre("a", "b", "c"));

    // The dead one comes back and learns the same.
    world.start(leader);
    ASSERT_TRUE(world.wait_ready());
    world.sim().run_for(2 * kSecond);
    PartitionHost* host = world.host(leader, "t", 0);
    ASSERT_NE(host, nullptr);
    EXPECT_EQ(host->partition().high_watermark(), Offset(3));
  }
}

TEST(Cluster, WithoutAMajorityNothingIsAcknowledgedAndTheRequestTimesOut) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t leader = *world.leader("t", 0);
  TestClient client = world.client(leader);
  for (std::size_t i = 0; i < 3; ++i)
    if (i != leader) world.node(i).pause();
  kafka::ProduceRequest request = produce_of("t", 0, batch_of({"x"}));
  request.timeout_ms = 200;
  const auto error = only(client.call(request, 9)).error_code;
  EXPECT_TRUE(error == ErrorCode::kRequestTimedOut || error == ErrorCode::kNotLeaderOrFollower)
      << kafka::to_string(error);
  EXPECT_EQ(only(client.call(fetch_of("t", 0, 0), 12)).records->size(), 0u)
      << "uncommitted data is never read";
  for (std::size_t i = 0; i < 3; ++i)
    if (i != leader) world.node(i).resume();
}

// The followers commit what the leader's disk does not have yet, so commits alone would let clients go on
// until the leader's memory is full.
TEST(Cluster, ProducersWaitForALeaderWhoseDiskIsBehind) {
  World world({.nodes = 3, .small_wal = true});
  world.create_topic("t", 1, 3);
  const std::size_t leader = *world.leader("t", 0);
  const std::size_t log_bytes = world.options_of(leader).node.storage.wal_bytes_max;
  constexpr std::size_t kBatchBytes = 32u << 10;
  const std::size_t batches = 20 * log_bytes / kBatchBytes;
  const Slice batch = batch_of({std::string(kBatchBytes, 'x')});
  TestClient client = world.client(leader);
  world.node(leader).disk().hold_syncs();
  std::vector<std::int32_t> ids;
  while (ids.size() < batches) {
    ids.push_back(client.send(produce_of("t", 0, batch), 9));
    world.wait([&] { return client.answers() == ids.size(); }, 20'000);
  }
  EXPECT_GT(client.answers(), 0u) << "a short stall is not felt";
  EXPECT_LT(world.broker(leader).shard(0).collect().tail_bytes, 3 * log_bytes);
  world.node(leader).disk().release_syncs();
  for (const std::int32_t id : ids)
    ASSERT_EQ(only(client.receive<kafka::ProduceRequest>(id, 9)).error_code, ErrorCode::kNone);
}

TEST(Cluster, ProducersDoNotWaitForWhatTheirLeaderFollows) {
  World world({.nodes = 3, .small_wal = true});
  world.create_topic("t", 3, 3);
  const std::size_t leader = *world.leader("t", 0);
  std::int32_t other = 1;
  while (other < 3 && *world.leader("t", other) == leader) ++other;
  ASSERT_LT(other, 3);
  world.node(leader).disk().hold_syncs();
  const Slice batch = batch_of({std::string(32u << 10, 'x')});
  TestClient busy = world.client(*world.leader("t", other));
  for (std::size_t bytes = 0; bytes < 3 * world.options_of(leader).node.storage.wal_bytes_max;
       bytes += batch.size())
    ASSERT_EQ(only(busy.call(produce_of("t", other, batch), 9)).error_code, ErrorCode::kNone);
  for (int i = 0; i < 3; ++i)
    EXPECT_EQ(only(world.client(leader).call(produce_of("t", 0, batch), 9)).error_code, ErrorCode::kNone);
  world.node(leader).disk().release_syncs();
}

TEST(Cluster, ACommitInOnePartitionNeverCompletesAnothersRequest) {
  World world(kThree);
  world.create_topic("a", 1, 1);  // one replica: commits alone
  world.create_topic("b", 1, 3);
  const std::size_t leader = *world.leader("b", 0);
  // A topic of one replica on the broker that leads "b".
  metadata::CreateTopic create{.name = "own",
                               .id = Uuid::random(world.sim().prng()),
                               .configs = {},
                               .partitions = {{World::node_id(leader)}}};
  ASSERT_TRUE(world.submit(leader, create).has_value());
  ASSERT_TRUE(world.wait_leader("own", 0));
  TestClient stuck = world.client(leader);
  TestClient fine = world.client(leader);
  for (std::size_t i = 0; i < 3; ++i)
    if (i != leader) world.sim().network().cut(World::name(leader), World::name(i));
  stuck.send(produce_of("b", 0, batch_of({"x"})), 9);
  for (int i = 0; i < 20; ++i)
    EXPECT_EQ(only(fine.call(produce_of("own", 0, batch_of({"y"})), 9)).base_offset, i);
  EXPECT_EQ(stuck.answers(), 0u);
}

TEST(Cluster, ADeletedTopicIsGoneOnEveryBrokerAlsoOnOneThatWasDown) {
  World world(kThree);
  world.create_topic("old", 2, 3);
  const LogId log_id = world.group("old", 0);
  const TopicId id = world.broker(0).shard(0).cluster().topic("old")->id;
  world.crash(2);
  EXPECT_EQ(world.submit(0, metadata::DeleteTopic{id})->error, metadata::Error::kNone);
  world.start(2);
  ASSERT_TRUE(world.wait_ready());
  world.sim().run_for(kSecond);
  for (std::size_t i = 0; i < 3; ++i) {
    Broker& broker = world.broker(i);
    multiraft::Shard& shard = broker.node().shard(broker.node().shard_of(log_id));
    EXPECT_EQ(shard.find(log_id), nullptr);
    EXPECT_TRUE(shard.orphans().empty()) << i;
  }
  // The name can be taken again at once, and is empty.
  world.create_topic("old", 2, 3);
  TestClient client = world.client(*world.leader("old", 0));
  EXPECT_EQ(only(client.call(fetch_of("old", 0, 0), 12)).high_watermark, 0);
}

// Until then clients would find partitions missing, or wait for an answer.
TEST(Cluster, ABrokerIsReadyWhenAllItsShardsAre) {
  World world({.shards = 2});
  world.create_topic("t", 2, 1);
  world.crash(0);
  world.start(0);
  world.node(0).executor(1).pause();
  ASSERT_TRUE(world.wait([&] { return world.broker(0).controller().registered(); }));
  world.sim().run_for(kSecond);
  EXPECT_FALSE(world.broker(0).ready());
  world.node(0).executor(1).resume();
  ASSERT_TRUE(world.wait_ready());
  for (std::int32_t partition = 0; partition < 2; ++partition)
    EXPECT_NE(world.host(0, "t", partition), nullptr) << partition;
}

TEST(Cluster, ATopicCreatedWhileABrokerWasDownIsServedByItLater) {
  World world(kThree);
  ASSERT_TRUE(world.wait_ready());
  world.crash(1);
  world.create_topic("t", 3, 3);
  world.start(1);
  ASSERT_TRUE(world.wait_ready());
  ASSERT_TRUE(world.wait([&] {
    for (std::int32_t p = 0; p < 3; ++p) {
      const LogId id = world.group("t", p);
      if (world.broker(1).shard(world.broker(1).node().shard_of(id)).host(id) == nullptr) return false;
    }
    return true;
  }));
}

// A group that is older than the folder's registration would be in doubt there, and nobody could settle it.
TEST(Cluster, ABrokerWithAnotherDiskGetsNewPartitionsOnlyOnceItIsRegisteredWithIt) {
  World world(kThree);
  ASSERT_TRUE(world.wait_ready());
  TestClient client = world.client(1);
  world.crash(0);
  world.node(0).disk().wipe();
  ASSERT_TRUE(world.wait([&] { return world.broker(1).shard(0).alive().size() == 2; }));
  world.start(0);
  ASSERT_TRUE(world.wait([&] { return world.broker(1).shard(0).alive().size() == 3; }));
  kafka::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = "t";
  topic.num_partitions = 6;
  topic.replication_factor = 1;
  ASSERT_EQ(client.call(request, 7).topics.at(0).error_code, ErrorCode::kNone);
  for (std::int32_t partition = 0; partition < 6; ++partition)
    EXPECT_TRUE(world.wait_leader("t", partition)) << partition;
}

TEST(Cluster, AFetchThatWaitsIsToldWhenTheLeadIsLost) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  const std::size_t leader = *world.leader("t", 0);
  TestClient client = world.client(leader);
  const auto id = client.send(fetch_of("t", 0, 0, 30'000), 12);
  world.sim().run_for(kSecond / 10);
  world.host(leader, "t", 0)->replica()->transfer_leader(World::node_id(other_than(leader)));
  const std::int64_t before = world.sim().now_us();
  EXPECT_EQ(only(client.receive<kafka::FetchRequest>(id, 12)).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_LT(world.sim().now_us() - before, kSecond);
}

TEST(Cluster, AllAtOnceKilledAndRestartedNothingAcknowledgedIsMissing) {
  World world(kThree);
  world.create_topic("t", 2, 3);
  std::vector<std::vector<std::string>> acknowledged(2);
  for (int i = 0; i < 40; ++i) {
    const std::int32_t p = i % 2;
    TestClient client = world.client(*world.leader("t", p));
    const std::string value = std::to_string(i);
    if (only(client.call(produce_of("t", p, batch_of({value})), 9)).error_code == ErrorCode::kNone)
      acknowledged[static_cast<std::size_t>(p)].push_back(value);
  }
  for (std::size_t i = 0; i < 3; ++i) world.crash(i);
  for (std::size_t i = 0; i < 3; ++i) world.start(i);
  ASSERT_TRUE(world.wait_ready() && world.wait_leader("t", 0) && world.wait_leader("t", 1));
  for (std::int32_t p = 0; p < 2; ++p) {
    TestClient client = world.client(*world.leader("t", p));
    EXPECT_EQ(values_of(only(client.call(fetch_of("t", p, 0), 12))),
              acknowledged[static_cast<std::size_t>(p)]);
  }
}

TEST(Cluster, ACommandIsCarriedOutOnceThoughItsLeaderDiesOnTheWay) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    World world({.nodes = 3, .shards = 2, .seed = seed});
    ASSERT_TRUE(world.wait_ready());
    world.sim().run_for(kSecond);
    std::size_t leader = 0;
    while (World::node_id(leader) != world.broker(0).shard(0).quorum().leader) ++leader;
    const std::size_t via = other_than(leader);
    std::optional<SubmitResult> result;
    world.broker(via).shard(0).submit(metadata::AllocateProducerIds{World::node_id(via), 10}, 20 * kSecond,
                                      [&](SubmitResult done) { result = done; });
    world.sim().run_for(static_cast<std::int64_t>(seed) * 150);
    world.crash(leader);
    ASSERT_TRUE(world.wait([&] { return result.has_value(); }));
    ASSERT_TRUE(result->has_value());
    EXPECT_EQ((*result)->error, metadata::Error::kNone);
    EXPECT_EQ(world.broker(via).shard(0).cluster().next_producer_id(), ProducerId(10));
  }
}

TEST(Cluster, WithoutAMetadataLeaderACommandTimesOut) {
  World world(kThree);
  ASSERT_TRUE(world.wait_ready());
  world.crash(1);
  world.crash(2);
  std::optional<SubmitResult> result;
  world.broker(0).shard(1);
  world.broker(0).shard(0).submit(metadata::AllocateProducerIds{World::node_id(0), 10}, 2 * kSecond,
                                  [&](SubmitResult done) { result = done; });
  ASSERT_TRUE(world.wait([&] { return result.has_value(); }));
  ASSERT_FALSE(result->has_value());
  EXPECT_EQ(result->error(), SubmitError::kTimedOut);
}

TEST(Cluster, AnAddressInUseIsToldAtTheStart) {
  World world({});
  ASSERT_TRUE(world.wait_ready());
  BrokerOptions options = world.options_of(0);
  options.data_dir = "/elsewhere";
  options.is_alone = true;  // so that its peer address is not in the way
  const auto started = Broker::start(world.node(0).clock(), world.node(0).disk(), world.node(0).network(),
                                     world.node(0).executors(), options);
  ASSERT_FALSE(started.has_value());
  EXPECT_EQ(started.error().reason, Reason::kPortInUse);
  EXPECT_NE(started.error().message.find("9092"), std::string::npos);
}

}  // namespace
}  // namespace kontiki::broker
