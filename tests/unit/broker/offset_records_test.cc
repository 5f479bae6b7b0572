// __consumer_offsets gives its reader the committed offsets, through crashes and changes of leaders.

#include "group/offset_records.h"

#include "base/prng.h"
#include "groups_fixture.h"
#include "kafka/messages/metadata.h"
#include "kafka/messages/offset_for_leader_epoch.h"

namespace kontiki::broker {
namespace {

class OffsetRecordsTest : public GroupsTest {
 protected:
  explicit OffsetRecordsTest(const World::Options& options = kThree) : GroupsTest(options) {
    coordinator("g");
    const auto id = coordinator_of(world.broker(0).shard(0).cluster(), "g");
    while (world.group(topic, partition) != id) ++partition;
  }

  // Repeats the request until the coordinator of "g" answers it without an error.
  template <class Request>
  void insist(const Request& request, std::int16_t version, const auto& is_done) {
    for (int tries = 0; tries < 100; ++tries) {
      if (is_done(world.client(coordinator("g")).call(request, version))) return;
      world.sim().run_for(100'000);
    }
    ADD_FAILURE() << "the coordinator keeps refusing";
  }
  void commit(const std::string& group, std::int64_t offset) {
    insist(commit_of(group, offset), 8,
           [](const auto& answer) { return error_of(answer) == ErrorCode::kNone; });
  }
  void delete_group(const std::string& group) {
    insist(kafka::DeleteGroupsRequest{{group}}, 2,
           [](const auto& answer) { return answer.results.at(0).error_code == ErrorCode::kNone; });
  }
  std::int64_t listed(std::int64_t timestamp) {
    kafka::ListOffsetsRequest request;
    request.topics.push_back(
        {.name = topic, .partitions = {{.partition_index = partition, .timestamp = timestamp}}});
    std::int64_t offset = -2;
    insist(request, 7, [&](const auto& answer) {
      offset = answer.topics.at(0).partitions.at(0).offset;
      return answer.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone;
    });
    return offset;
  }

  void take(const kafka::FetchResponse::Partition& fetched) {
    const Slice all = fetched.records ? fetched.records->whole() : Slice();
    for (Bytes rest = all.bytes(); !rest.empty();) {
      const RecordBatchView batch = RecordBatchView::parse(rest).value();
      EXPECT_GE(batch.base_offset().value, next);
      next = batch.base_offset().value + batch.record_count();
      epoch = batch.leader_epoch();
      batch.for_each([this](const RecordBatchView::Record& record) {
        const std::string key(as_text(record.key.value()));
        table.erase(key);
        if (record.value) table[key] = std::to_integer<int>((*record.value)[9]);  // the offset's last byte
        return true;
      });
      rest = rest.subspan(batch.size());
    }
  }
  void catch_up() {
    const std::int64_t end = listed(-1);
    for (int fetches = 0; next < end && fetches < 100; ++fetches) {
      const auto answer = world.client(coordinator("g")).call(fetch_of(topic, partition, next), 12);
      ASSERT_NE(only(answer).error_code, ErrorCode::kOffsetOutOfRange);
      take(only(answer));
    }
    EXPECT_GE(next, end);
  }
  static std::string key_of(const std::string& group) { return group::key_bytes({group, "t", 1}); }

  using Table = std::map<std::string, int>;
  const std::string topic{metadata::kGroupsTopic};
  std::int32_t partition = 0;  // of the group "g"
  std::int64_t next = 0;
  std::int32_t epoch = -1;
  Table table;
};

TEST_F(OffsetRecordsTest, ACommitEndsALongPoll) {
  TestClient client = world.client(coordinator("g"));
  auto fetch = fetch_of(topic, partition, 0, 20'000);
  fetch.isolation_level = 1;
  const auto id = client.send(fetch, 12);
  world.sim().run_for(kSecond);
  ASSERT_EQ(client.answers(), 0u);
  commit("g", 7);
  const auto answer = client.try_receive<kafka::FetchRequest>(id, 12, kSecond).value();
  take(only(answer));
  EXPECT_EQ(table, (Table{{key_of("g"), 7}}));
  EXPECT_EQ(only(answer).last_stable_offset, next);
  EXPECT_EQ(listed(-2), 0);
  EXPECT_EQ(listed(-1), next);
  EXPECT_EQ(listed(0), next - 1);
  EXPECT_EQ(only(client.call(fetch_of(topic, partition, next + 1), 12)).error_code,
            ErrorCode::kOffsetOutOfRange);
}

TEST_F(OffsetRecordsTest, ALargeStateIsLoadedInSteps) {
  const auto names = with_the_coordinator_of("g", 2'500);
  commit("g", 1);
  TestClient client = world.client(coordinator("g"));
  for (const std::string& name : names)
    ASSERT_EQ(error_of(client.call(commit_of(name, 1), 8)), ErrorCode::kNone);
  take(only(client.call(fetch_of(topic, partition, 0), 12)));
  EXPECT_EQ(table.size(), names.size() + 1);
}

TEST_F(OffsetRecordsTest, AReplacedLeaderDoesNotSendItsSuccessorsReaderAway) {
  commit("g", 1);
  catch_up();
  const std::int64_t position = next;
  const std::int32_t old_epoch = epoch;
  const std::size_t old = coordinator("g");
  TestClient client = world.client(old);
  world.node(old).pause();
  world.cut_off(old);
  world.sim().run_for(5 * kSecond);
  kafka::OffsetForLeaderEpochRequest check;
  check.topics.push_back({topic, {{.partition = partition, .leader_epoch = old_epoch}}});
  std::int64_t end = -1;
  for (const std::size_t i : {other_than(old), (old + 2) % 3})
    end = std::max(end, world.client(i).call(check, 4).topics.at(0).partitions.at(0).end_offset);
  EXPECT_GT(end, position) << "the reader's records were not truncated";
  const auto id = client.send(fetch_of(topic, partition, end + 1), 12);
  world.node(old).resume();
  EXPECT_EQ(only(client.receive<kafka::FetchRequest>(id, 12)).error_code, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(OffsetRecordsTest, AReaderFollowsCommitsAndDeletionsThroughFaults) {
  const auto names = with_the_coordinator_of("g", 6);
  Prng prng(1);
  Table expected;
  for (int round = 1; round <= 200; ++round) {
    const std::string& name = names[prng.next() % names.size()];
    if (prng.next() % 3 == 0 && expected.erase(key_of(name)) != 0) {
      delete_group(name);
    } else {
      commit(name, round);
      expected[key_of(name)] = round;
    }
    if (round % 10 == 0) {
      const std::size_t leader = coordinator("g");
      world.crash(leader);
      world.sim().run_for(2 * kSecond);
      world.start(leader);
      ASSERT_TRUE(world.wait_ready());
    }
    if (round == 95) world.sim().run_for(700 * kSecond);  // the leader closes the topic
    if (prng.next() % 2 == 0) continue;
    catch_up();
    ASSERT_EQ(table, expected) << "round " << round;
  }
}

TEST_F(OffsetRecordsTest, OnlyAPatternThatNamesTheTopicMatchesIt) {
  const ClusterTopics topics(world.broker(0).shard(0).cluster(), world.broker(0).shard(0).options());
  EXPECT_THAT(topics.matching(".*").value(), testing::ElementsAre("t"));
  EXPECT_THAT(topics.matching(".*(?:t$|__consumer_offsets).*").value(),
              testing::UnorderedElementsAre("t", topic));
}

class OffsetRecordsUpgradeTest : public OffsetRecordsTest {
 protected:
  OffsetRecordsUpgradeTest() : OffsetRecordsTest({.nodes = 3, .shards = 2, .old_brokers = 1}) {}
};

TEST_F(OffsetRecordsUpgradeTest, TheTopicIsEmptyUntilEveryBrokerServesIt) {
  commit("g", 7);
  EXPECT_EQ(listed(-1), 0);
  const auto empty = world.client(coordinator("g")).call(fetch_of(topic, partition, 0), 12);
  EXPECT_EQ(only(empty).error_code, ErrorCode::kNone);
  EXPECT_EQ(only(empty).high_watermark, 0);
  world.crash(0);
  world.start(0);
  ASSERT_TRUE(world.wait_ready());
  ASSERT_TRUE(world.wait([&] { return world.broker(1).shard(0).cluster().level() == metadata::kLevelMax; }));
  world.sim().run_for(kSecond);
  catch_up();
  EXPECT_EQ(table, (Table{{key_of("g"), 7}}));
}

TEST_F(OneBrokerGroupsTest, AToolMayAskForTheOffsetsTopicBeforeTheFirstGroup) {
  kafka::MetadataRequest request;
  request.topics->emplace_back().name = metadata::kGroupsTopic;
  request.allow_auto_topic_creation = true;
  const auto shown = world.client(0).call(request, 12).topics.at(0);
  EXPECT_EQ(shown.error_code, ErrorCode::kNone);
  EXPECT_TRUE(shown.is_internal);
  EXPECT_FALSE(shown.partitions.empty());
}

}  // namespace
}  // namespace kontiki::broker
