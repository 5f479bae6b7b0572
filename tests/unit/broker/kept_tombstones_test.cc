// A deleted key stays deleted on a replica that was away for longer than delete.retention.ms.

#include "broker/replicas/partition_host.h"
#include "world.h"

namespace kontiki::broker {
namespace {

class KeptTombstones : public testing::Test {
 protected:
  KeptTombstones() {
    world.create_topic("t", 1, 3,
                       {{"cleanup.policy", "compact"},
                        {"segment.ms", "1000"},
                        {"min.cleanable.dirty.ratio", "0.01"},
                        {"delete.retention.ms", "1000"}});
    put("key", "value");
    world.sim().run_for(kSecond);
  }
  void put(const std::string& key, const std::optional<std::string>& value) {
    ASSERT_TRUE(world.wait_leader("t", 0));
    const std::vector<RecordToBuild> records = {{key, value, world.node(0).clock().wall_ms()}};
    const auto answer = world.client(world.leader("t", 0).value())
                            .call(produce_of("t", 0, build_batch(records)), kProduceVersion);
    EXPECT_EQ(only(answer).error_code, kafka::ErrorCode::kNone);
  }
  // Deletions go only when there is something to compact.
  void compact_for_minutes(int minutes) {
    for (int i = 0; i < minutes; ++i) {
      put("busy", "1");
      world.sim().run_for(60 * kSecond);
    }
  }
  std::string key_on(std::size_t broker) {
    std::string newest = "gone";
    multiraft::Replica& replica = *world.host(broker, "t", 0)->replica();
    std::vector<Entry> entries;
    for (Index after; after < replica.applied();) {
      const storage::HeldPiece piece = replica.read_held(after + 1, replica.applied(), 1u << 20).value();
      entries.insert(entries.end(), piece.entries.begin(), piece.entries.end());
      after = piece.reached;
    }
    std::erase_if(entries, [](const Entry& entry) { return entry.header.kind != EntryKind::kData; });
    for (const Entry& entry : entries)
      RecordBatchView::parse(entry.payload.bytes())->for_each([&](const RecordBatchView::Record& record) {
        if (as_text(record.key.value()) == "key") newest = record.value ? "value" : "deleted";
        return true;
      });
    return newest;
  }
  void expect_gone_everywhere() {
    compact_for_minutes(8);
    for (std::size_t i = 0; i < world.size(); ++i) EXPECT_EQ(key_on(i), "gone") << i;
  }

  World world{kThree};
};

TEST_F(KeptTombstones, WaitForABrokerThatIsDown) {
  world.crash(2);
  put("key", std::nullopt);
  compact_for_minutes(8);
  EXPECT_EQ(key_on(0), "deleted");
  EXPECT_EQ(key_on(1), "deleted");
  world.start(2);
  ASSERT_TRUE(world.wait_ready());
  expect_gone_everywhere();
}

// A new replica could get the value from that one, and the rest of the log from another.
TEST_F(KeptTombstones, WaitForAReplicaThatHasNotCompacted) {
  const metadata::Configs configs = world.broker(2).shard(0).cluster().topic("t")->configs;
  world.host(2, "t", 0)->set_settings(metadata::topic_settings({}));
  put("key", std::nullopt);
  compact_for_minutes(8);
  EXPECT_EQ(key_on(0), "deleted");
  world.host(2, "t", 0)->set_settings(metadata::topic_settings(configs));
  expect_gone_everywhere();
}

}  // namespace
}  // namespace kontiki::broker
