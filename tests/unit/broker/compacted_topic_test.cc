// Compacted topics, from clients' requests to what is left on every replica.

#include "broker/replicas/partition_host.h"
#include "unit/broker/world.h"

namespace kontiki::broker {
namespace {

class CompactedTopic : public testing::Test {
 protected:
  void start(metadata::Configs configs = {}) {
    configs["cleanup.policy"] = "compact";
    configs.try_emplace("segment.ms", "1000");
    configs.try_emplace("min.cleanable.dirty.ratio", "0.01");
    world.create_topic("t", 1, 3, std::move(configs));
  }
  kafka::ProduceResponse::Partition put(const std::string& key, const std::optional<std::string>& value) {
    TestClient client = world.client(*world.leader("t", 0));
    const std::vector<RecordToBuild> records = {{key, value, world.node(0).clock().wall_ms()}};
    return only(client.call(produce_of("t", 0, build_batch(records)), 9));
  }
  // "key=value" of all records that a consumer gets who begins at the start.
  std::vector<std::string> read() {
    std::vector<std::string> out;
    TestClient client = world.client(*world.leader("t", 0));
    for (std::int64_t next = 0;;) {
      const auto answer = client.call(fetch_of("t", 0, next), 12);
      const auto& partition = only(answer);
      const Slice bytes = partition.records.value_or(kafka::Pieces()).whole();
      if (bytes.empty()) {
        EXPECT_EQ(next, partition.high_watermark) << "a consumer must get to the end";
        return out;
      }
      for (std::size_t at = 0; at < bytes.size();) {
        const auto batch = RecordBatchView::parse(bytes.bytes().subspan(at));
        if (!batch) return out;
        EXPECT_GE(batch->base_offset().value, next);
        EXPECT_GT(batch->record_count(), 0) << "some clients cannot take it";
        batch->for_each([&](const RecordBatchView::Record& record) {
          out.push_back(std::string(as_text(*record.key)) + "=" +
                        std::string(record.value ? as_text(*record.value) : "deleted"));
          return true;
        });
        next = batch->base_offset().value + batch->last_offset_delta() + 1;
        at += batch->size();
      }
    }
  }
  std::uint64_t size(std::size_t i) { return world.host(i, "t", 0)->replica()->size_bytes(); }

  World world{{.nodes = 3, .shards = 1}};
};

TEST_F(CompactedTopic, KeepsTheNewestRecordOfEachKeyOnEveryReplica) {
  start();
  std::vector<std::string> newest;
  for (int round = 0; round < 20; ++round) {
    newest.clear();
    for (const std::string key : {"a", "b", "c"}) {
      const std::string value = std::string(1000, 'v') + std::to_string(round);
      ASSERT_EQ(put(key, value).error_code, kafka::ErrorCode::kNone);
      newest.push_back(key + "=" + value);
    }
  }
  const auto is_small = [&] { return size(0) < 15'000 && size(1) < 15'000 && size(2) < 15'000; };
  EXPECT_TRUE(world.wait(is_small, 200 * kSecond)) << size(0) << " " << size(1) << " " << size(2);
  EXPECT_EQ(read(), newest);

  for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  for (std::size_t i = 0; i < world.size(); ++i) world.start(i);
  ASSERT_TRUE(world.wait_ready() && world.wait_leader("t", 0));
  EXPECT_EQ(read(), newest);
  EXPECT_EQ(put("a", "new").base_offset, 60);
  newest.emplace_back("a=new");
  newest.erase(newest.begin());
  EXPECT_TRUE(world.wait([&] { return read() == newest; }, 600 * kSecond));
}

// It may be all in the write-ahead log, which is much larger.
TEST_F(CompactedTopic, IsCompactedOnceItHasAsMuchAsASegment) {
  start({{"segment.ms", "604800000"}, {"segment.bytes", "1048576"}});
  for (int round = 0; round < 30; ++round)
    ASSERT_EQ(put("a", std::string(50'000, 'v') + std::to_string(round)).error_code, kafka::ErrorCode::kNone);
  const auto is_small = [&] { return size(0) < 100'000 && size(1) < 100'000 && size(2) < 100'000; };
  EXPECT_TRUE(world.wait(is_small, 100 * kSecond)) << size(0) << " " << size(1) << " " << size(2);
}

TEST_F(CompactedTopic, ADeletedKeyIsGoneInTheEnd) {
  start({{"delete.retention.ms", "60000"}});
  put("a", "1");
  put("b", "1");
  put("a", std::nullopt);
  const std::vector<std::string> both = {"b=1", "a=deleted"};
  ASSERT_TRUE(world.wait([&] { return read() == both; }, 100 * kSecond));
  world.sim().run_for(30 * kSecond);
  EXPECT_EQ(read(), both);
  const auto is_gone = [&] {
    put("c", "1");  // deletions go when there is something to compact
    world.sim().run_for(60 * kSecond);
    const auto left = read();
    return std::ranges::find(left, "a=deleted") == left.end();
  };
  bool gone = false;
  for (int i = 0; i < 10 && !gone; ++i) gone = is_gone();
  EXPECT_TRUE(gone);
  const auto left = read();
  EXPECT_NE(std::ranges::find(left, "b=1"), left.end());
}

TEST_F(CompactedTopic, ALogThatIsCompactedLittleWaitsForItsLongestLag) {
  start({{"min.cleanable.dirty.ratio", "1"}, {"max.compaction.lag.ms", "300000"}});
  put("a", "1");
  put("a", "2");
  ASSERT_TRUE(world.wait([&] { return read() == std::vector<std::string>{"a=2"}; }, 400 * kSecond));
  put("a", "3");
  world.sim().run_for(100 * kSecond);
  EXPECT_EQ(read().size(), 2u) << "too little is new";
  EXPECT_TRUE(world.wait([&] { return read() == std::vector<std::string>{"a=3"}; }, 400 * kSecond));
}

TEST_F(CompactedTopic, WantsAKeyOfEveryRecord) {
  start();
  TestClient client = world.client(*world.leader("t", 0));
  const std::int64_t now = world.node(0).clock().wall_ms();
  const std::vector<RecordToBuild> records = {
      {std::nullopt, "v", now}, {"k", "v", now}, {std::nullopt, "v", now}};
  const auto refused = only(client.call(produce_of("t", 0, build_batch(records)), 9));
  EXPECT_EQ(refused.error_code, kafka::ErrorCode::kInvalidRecord);
  ASSERT_EQ(refused.record_errors.size(), 2u) << "each that is to be mended";
  EXPECT_EQ(refused.record_errors[0].batch_index, 0);
  EXPECT_EQ(refused.record_errors[1].batch_index, 2);
  EXPECT_NE(refused.error_message.value_or("").find("needs a key"), std::string::npos);
  EXPECT_EQ(put("k", "v").error_code, kafka::ErrorCode::kNone);
}

// Wherever the sound one comes in the shard's order.
TEST(CompactedTopics, OneThatCannotBeReadDoesNotKeepOthersFromTheirTurn) {
  World world({.nodes = 1, .shards = 1});
  const std::vector<std::string> topics = {"a", "b", "c", "d", "e", "f", "g", "h"};
  const std::string sound = "d";
  for (const auto& topic : topics) {
    // Segments are complete soon, and compacted when the setting changes.
    world.create_topic(
        topic, 1, 1,
        {{"cleanup.policy", "compact"}, {"segment.ms", "1000"}, {"min.compaction.lag.ms", "9999999999"}});
    TestClient client = world.client(0);
    for (int i = 0; i < 9; ++i) {
      const std::vector<RecordToBuild> records = {
          {"k", std::string(1000, 'v'), world.node(0).clock().wall_ms()}};
      ASSERT_EQ(only(client.call(produce_of(topic, 0, build_batch(records)), 9)).error_code,
                kafka::ErrorCode::kNone);
    }
  }
  world.sim().run_for(60 * kSecond);
  sim::SimDisk& disk = world.node(0).disk();
  std::size_t damaged = 0;
  const std::string spared = "/groups/" + std::to_string(world.group(sound, 0).value) + "/";
  for (const auto& path : disk.files())
    if (path.ends_with(".seg") && !path.contains(spared) && disk.flip_bit(path, 700, 1)) ++damaged;
  ASSERT_GE(damaged, topics.size() - 1);
  const auto size = [&] { return world.host(0, sound, 0)->replica()->size_bytes(); };
  ASSERT_GT(size(), 9000u);
  for (const auto& topic : topics) {
    ASSERT_TRUE(
        world.submit(0, metadata::SetTopicConfigs{.id = world.broker(0).shard(0).cluster().topic(topic)->id,
                                                  .set = {{"min.compaction.lag.ms", "0"}},
                                                  .remove = {}}));
  }
  EXPECT_TRUE(world.wait([&] { return size() < 4000; }, 100 * kSecond));
}

}  // namespace
}  // namespace kontiki::broker
