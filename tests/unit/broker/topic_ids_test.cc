// Requests that name topics by id never reach another topic of the same name, and a broker calls an id unknown only
// when its metadata is up to date.
#include "groups_fixture.h"
#include "login.h"
#include "share_fixture.h"

namespace kontiki::broker {
namespace {

using testing::ElementsAre;

constexpr std::int16_t kFetchById = 18, kProduceById = 13, kOffsetsById = 10;

class TopicIdsTest : public GroupsTest {
 protected:
  explicit TopicIdsTest(const World::Options& options = kThree) : GroupsTest(options) {}

  TopicId id_of(const std::string& topic, std::size_t broker = 0) {
    return world.broker(broker).shard(0).cluster().topic(topic)->id;
  }
  TopicId unused_id() { return Uuid::random(prng_); }
  // Returns the id that "t" had.
  TopicId make_anew() {
    const TopicId old = id_of("t");
    EXPECT_EQ(world.submit(0, metadata::DeleteTopic{old})->error, metadata::Error::kNone);
    world.create_topic("t", 2, world.size());
    world.sim().run_for(2 * kSecond);
    return old;
  }
  TestClient at_leader() { return world.client(*world.leader("t", 1)); }

  // All of these are about partition 1.
  static kafka::ProduceRequest produce_to(const TopicId& id, const std::string& value = "x") {
    auto request = produce_of("", 1, batch_of({value}));
    request.topic_data[0].topic_id = id;
    return request;
  }
  static kafka::FetchRequest fetch_from(const TopicId& id) {
    auto request = fetch_of("", 1, 0);
    request.topics[0].topic_id = id;
    return request;
  }
  static kafka::OffsetCommitRequest commit_to(const TopicId& id, std::int64_t offset) {
    auto request = commit_of("g", offset);
    request.topics[0].topic_id = id;
    return request;
  }
  static kafka::OffsetFetchRequest offsets_in(const std::vector<TopicId>& ids) {
    kafka::OffsetFetchRequest request;
    request.groups.emplace_back().group_id = "g";
    for (const TopicId& id : ids) request.groups[0].topics->push_back({"", {1}, id});
    return request;
  }
  static ErrorCode share_error(TestClient& client, const TopicId& id, const std::string& member) {
    kafka::ShareFetchRequest request;
    request.group_id = "workers";
    request.member_id = member;
    request.max_bytes = request.max_records = 1;
    request.topics.push_back({id, {{1, {}}}});
    return client.call(request, kShareVersion).responses.at(0).partitions.at(0).error_code;
  }
  // The errors of Produce, Fetch, OffsetCommit and OffsetFetch. Each answer must repeat the id.
  static std::vector<ErrorCode> errors_for(TestClient& client, const TopicId& id) {
    const auto produced = client.call(produce_to(id), kProduceById);
    const auto fetched = client.call(fetch_from(id), kFetchById);
    const auto stored = client.call(commit_to(id, 1), kOffsetsById);
    const auto read = client.call(offsets_in({id}), kOffsetsById).groups.at(0);
    EXPECT_THAT((std::vector{produced.responses.at(0).topic_id, fetched.responses.at(0).topic_id,
                             stored.topics.at(0).topic_id, read.topics.at(0).topic_id}),
                testing::Each(id));
    return {only(produced).error_code, only(fetched).error_code, error_of(stored),
            read.topics[0].partitions.at(0).error_code};
  }

 private:
  Prng prng_{7};
};

TEST_F(TopicIdsTest, EveryVersionReadsWhatWasWrittenById) {
  TestClient client = at_leader();
  const auto produced = client.call(produce_to(id_of("t")), kProduceById);
  EXPECT_EQ(only(produced).error_code, ErrorCode::kNone);
  for (std::int16_t version = kafka::kFetchByIdSince; version <= kFetchById; ++version) {
    const auto fetched = client.call(fetch_from(id_of("t")), version);
    EXPECT_THAT(values_of(only(fetched)), ElementsAre("x")) << version;
    EXPECT_EQ(fetched.responses[0].topic_id, id_of("t"));
  }
  auto beyond = produce_to(id_of("t"));
  beyond.topic_data[0].partition_data[0].index = 2;
  EXPECT_EQ(only(client.call(beyond, kProduceById)).error_code, ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(TopicIdsTest, AFollowerNamesTheLeaderWithItsAddress) {
  const std::size_t leader = *world.leader("t", 1);
  world.sim().run_for(kSecond);
  const auto fetched = world.client(other_than(leader)).call(fetch_from(id_of("t")), 16);
  EXPECT_EQ(only(fetched).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(only(fetched).current_leader.leader_id, World::node_id(leader).value);
  ASSERT_EQ(fetched.node_endpoints.size(), 1u);
  EXPECT_EQ(fetched.node_endpoints[0].host, World::name(leader));
}

TEST_F(TopicIdsTest, AnOldIdDoesNotReachTheTopicThatWasMadeAnew) {
  const std::size_t broker = coordinator("g");
  EXPECT_EQ(error_of(world.client(broker).call(commit_to(id_of("t"), 40), kOffsetsById)), ErrorCode::kNone);
  const TopicId old = make_anew();
  TestClient client = world.client(broker);
  for (const TopicId& id : {old, unused_id(), TopicId()}) {
    EXPECT_THAT(errors_for(client, id), testing::Each(ErrorCode::kUnknownTopicId));
    EXPECT_EQ(share_error(client, id, "member-" + id.text()), ErrorCode::kUnknownTopicId);
  }
  const auto read = client.call(offsets_in({id_of("t")}), kOffsetsById).groups.at(0);
  EXPECT_EQ(read.topics.at(0).partitions.at(0).committed_offset, -1);
  EXPECT_EQ(only(at_leader().call(fetch_from(id_of("t")), kFetchById)).high_watermark, 0);
}

TEST_F(TopicIdsTest, OffsetsAreTheSameByIdAndByName) {
  TestClient client = world.client(coordinator("g"));
  auto mixed = commit_to(unused_id(), 1);
  mixed.topics.push_back(commit_to(id_of("t"), 40).topics[0]);
  const auto stored = client.call(mixed, kOffsetsById);
  EXPECT_EQ(error_of(stored), ErrorCode::kUnknownTopicId);
  EXPECT_EQ(stored.topics.at(1).partitions.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(committed("g"), 40);

  EXPECT_EQ(error_of(client.call(commit_of("g", 41), 9)), ErrorCode::kNone);
  const auto all = client.call(fetch_all("g"), kOffsetsById).groups.at(0).topics;
  ASSERT_EQ(all.size(), 1u);
  EXPECT_EQ(all[0].topic_id, id_of("t"));
  const auto named =
      client.call(offsets_in({unused_id(), unused_id(), id_of("t")}), kOffsetsById).groups.at(0).topics;
  ASSERT_EQ(named.size(), 3u);
  EXPECT_EQ(named[1].partitions.at(0).error_code, ErrorCode::kUnknownTopicId);
  EXPECT_EQ(named[2], all[0]);
  EXPECT_EQ(named[2].partitions.at(0).committed_offset, 41);
}

class TopicIdsOfOneBrokerTest : public TopicIdsTest {
 protected:
  TopicIdsOfOneBrokerTest() : TopicIdsTest({.nodes = 1, .shards = 2, .seed = 1}) {}
};

TEST_F(TopicIdsOfOneBrokerTest, ASessionForgetsTheOldTopicAndGetsTheNewOneInOneRequest) {
  TestClient client = world.client(0);
  auto request = fetch_from(id_of("t"));
  request.session_epoch = 0;
  kafka::FetchRequest next;
  next.session_id = client.call(request, kFetchById).session_id;
  const TopicId old = make_anew();
  client.call(produce_to(id_of("t"), "new"), kProduceById);

  next.session_epoch = 1;
  EXPECT_EQ(only(client.call(next, kFetchById)).error_code, ErrorCode::kUnknownTopicId);
  next.session_epoch = 2;
  EXPECT_EQ(client.call(next, 12).error_code, ErrorCode::kFetchSessionTopicIdError);
  next.topics = fetch_from(id_of("t")).topics;
  next.forgotten_topics_data.push_back({"", old, {1}});
  EXPECT_THAT(values_of(only(client.call(next, kFetchById))), ElementsAre("new"));
}

TEST_F(TopicIdsOfOneBrokerTest, AMemberCannotCommitItsPositionInTheOldTopicByName) {
  TestClient client = world.client(coordinator("g"));
  kafka::ConsumerGroupHeartbeatRequest beat;
  beat.group_id = "g";
  beat.member_id = "m";
  beat.rebalance_timeout_ms = 60'000;
  beat.subscribed_topic_names = {"t"};
  beat.topic_partitions.emplace();
  const auto beat_and_commit = [&](std::int64_t offset) {
    beat.member_epoch = client.call(beat, 1).member_epoch;
    return error_of(client.call(commit_of("g", offset, {"m", beat.member_epoch}), 9));
  };
  EXPECT_EQ(beat_and_commit(40), ErrorCode::kNone);
  beat.topic_partitions->push_back({make_anew(), {0, 1}});
  EXPECT_EQ(error_of(client.call(commit_of("g", 40, {"m", beat.member_epoch}), 9)),
            ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(beat_and_commit(40), ErrorCode::kUnknownTopicOrPartition) << "while it gives the old topic up";
  EXPECT_EQ(committed("g"), -1);
  beat.topic_partitions->clear();
  EXPECT_EQ(beat_and_commit(1), ErrorCode::kNone);
}

TEST_F(TopicIdsOfOneBrokerTest, UnknownIdsCostTheMetadataLogLittle) {
  const auto entries = [&] { return world.broker(0).shard(0).cluster().applied().value; };
  TestClient client = world.client(0);
  const auto before = entries();
  std::vector<std::int32_t> sent(50);
  for (std::int32_t& one : sent) one = client.send(produce_to(unused_id()), kProduceById);
  for (const std::int32_t one : sent)
    EXPECT_EQ(only(client.receive<kafka::ProduceRequest>(one, kProduceById)).error_code,
              ErrorCode::kUnknownTopicId);
  const auto same = fetch_from(unused_id());
  for (int i = 0; i < 50; ++i) client.call(same, kFetchById);
  EXPECT_LE(entries() - before, 5u);
}

TEST_F(TopicIdsTest, ABrokerThatIsBehindDoesNotCallANewTopicUnknown) {
  const TopicId deleted = make_anew();
  const std::size_t behind = coordinator("g"), other = other_than(behind);
  world.cut_off(behind);
  metadata::CreateTopic create;
  create.id = unused_id();
  create.name = "new";
  create.partitions.assign(2, {World::node_id(other)});
  ASSERT_EQ(world.submit(other, create)->error, metadata::Error::kNone);
  const TopicId id = id_of("new", other);

  TestClient client = world.client(behind);
  EXPECT_EQ(only(client.call(produce_to(id), kProduceById)).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(only(client.call(fetch_from(id), kFetchById)).error_code, ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(share_error(client, id, "a"), ErrorCode::kNotLeaderOrFollower);
  EXPECT_EQ(error_of(client.call(commit_to(id, 1), kOffsetsById)), ErrorCode::kCoordinatorLoadInProgress);
  EXPECT_NE(client.call(offsets_in({id}), kOffsetsById).groups.at(0).error_code, ErrorCode::kNone);
  EXPECT_EQ(only(client.call(fetch_from(deleted), kFetchById)).error_code, ErrorCode::kUnknownTopicId)
      << "it has seen this deletion";
}

class TopicIdsWithRulesTest : public TopicIdsTest {
 protected:
  TopicIdsWithRulesTest() : TopicIdsTest(options()) {}
  static World::Options options() {
    World::Options options{.nodes = 1, .shards = 2, .acls = true};
    options.users = {{"admin", sasl::credentials_of(kPassword)}};
    return options;
  }

  void allow(metadata::AclResource resource, const std::string& name) {
    const metadata::Acl acl{.principal = "User:alice",
                            .resource = resource,
                            .name = name,
                            .operation = metadata::AclOperation::kAll};
    EXPECT_EQ(world.submit(0, metadata::ChangeAcls{{acl}, {}})->error, metadata::Error::kNone);
    world.sim().run_for(kSecond);
  }
};

TEST_F(TopicIdsWithRulesTest, TheRulesOfItsNameHoldForAnId) {
  EXPECT_TRUE(world.submit(0, metadata::SetUserCredentials{"alice", sasl::credentials_of(kPassword), {}}));
  allow(metadata::AclResource::kGroup, "g");
  TestClient alice = world.client(0);
  ASSERT_EQ(log_in(alice, sasl::Mechanism::kPlain, "alice", kPassword), ErrorCode::kNone);
  kafka::FindCoordinatorRequest find;
  find.coordinator_keys = {"g"};
  alice.call(find, 4);
  world.sim().run_for(2 * kSecond);

  EXPECT_THAT(errors_for(alice, id_of("t")), testing::Each(ErrorCode::kTopicAuthorizationFailed));
  EXPECT_THAT(errors_for(alice, unused_id()), testing::Each(ErrorCode::kUnknownTopicId));
  allow(metadata::AclResource::kTopic, "t");
  EXPECT_THAT(errors_for(alice, id_of("t")), testing::Each(ErrorCode::kNone));
}

}  // namespace
}  // namespace kontiki::broker
