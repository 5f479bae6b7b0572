// Seeded runs of a tiered topic while brokers and the bucket fail. KONTIKI_TIER_SEEDS=500 runs more of them.
// Invariant: each acknowledged record above the start is in the log of each replica, or in an object that the log names.
#include "model/object_bytes.h"
#include "unit/broker/tiered_topic.h"

#include <cstdlib>

namespace kontiki::broker {
namespace {

class TierRun : public TieredSite {
 public:
  explicit TierRun(std::uint64_t seed) : TieredSite(tiered_world(seed, 1 + seed % 2)), prng_(seed) {
    create({{"local.retention.bytes", seed % 3 == 0 ? "1" : "-2"}, {"segment.bytes", "1048576"}});
    world.is_founded();
    bucket().on_removal([this](const std::string& name) {
      if (const auto path = ObjectPath::parse(name)) {
        EXPECT_LE(path->name.end, trimmed_) << name;
      }
    });
  }

  void play() {
    for (int round = 0; round < 60 && !testing::Test::HasFailure(); ++round) {
      strike();
      for (int step = 0; step < 4; ++step) {
        write();
        world.sim().run_for(static_cast<std::int64_t>(prng_.next() % (4 * kSecond)));
        check();
        read_somewhere();
      }
    }
    mend();
    bucket().set_faults({});
    ASSERT_TRUE(world.wait_ready());
    ASSERT_TRUE(becomes_remote(900));
    check();
    const Offset start = host().log_start();
    ASSERT_LE(start, trimmed_);
    const Values values = read(start.value);
    for (auto at = acknowledged.lower_bound(start.value); at != acknowledged.end(); ++at)
      ASSERT_TRUE(values.contains(at->first) && values.at(at->first) == at->second) << at->first;
    EXPECT_GT(acknowledged.size(), 200U);
    EXPECT_TRUE(within(3700, [&] {
      return std::ranges::none_of(objects(), [&](const ObjectPath& path) { return path.name.end <= start; });
    }));
  }

 private:
  void mend() {
    for (std::size_t i = 0; i < world.size(); ++i) {
      if (!world.runs(i)) world.start(i);
      for (std::size_t other = 0; other < world.size(); ++other)
        world.sim().network().heal(World::name(i), World::name(other));
    }
  }

  void strike() {
    mend();
    const std::size_t victim = prng_.chance(1, 2) ? world.leader("t", 0).value_or(0) : prng_.next() % 3;
    const std::uint64_t share = prng_.chance(1, 4) ? 100 : 20;
    switch (prng_.next() % 12) {
      case 0:
        return world.crash(victim);
      case 1:
        return world.cluster().power_off(victim);
      case 2:
        return world.cut_off(victim);
      case 3:
        for (std::size_t i = 0; i < world.size(); ++i) world.cluster().power_off(i);
        return mend();
      case 4:
        // Only one broker ever loses its disk, so a majority always has each record.
        world.crash(2);
        return world.node(2).disk().wipe();
      case 5:
        return bucket().set_faults({.lost_answers = share});
      case 6:
        return bucket().set_faults({.refused = share / 2, .hanging = share / 4});
      case 7:
        return bucket().set_faults({.late = share});
      case 8:
        return trim_somewhere();
      default:
        return bucket().set_faults({});
    }
  }

  void trim_somewhere() {
    const auto led = world.leader("t", 0);
    if (!led) return;
    PartitionHost& leading = *world.host(*led, "t", 0);
    const auto end = static_cast<std::uint64_t>(leading.partition().high_watermark().value);
    trimmed_ = std::max(trimmed_, Offset(static_cast<std::int64_t>(prng_.next() % (end / 2 + 1))));
    leading.delete_records(trimmed_, INT64_MAX / 2, [](ErrorCode, Offset) {});
  }

  void write() {
    const auto led = world.leader("t", 0);
    if (!led) return;
    TestClient client = world.client(*led);
    for (std::uint64_t left = prng_.next() % 20; left > 0 && client.connected(); --left) {
      const std::string value = std::to_string(++sent) + std::string(prng_.next() % 6000, 'x');
      const std::int32_t id =
          client.send(produce_of("t", 0, batch_of({value}, {}, now_ms())), kProduceVersion);
      const auto answer = client.try_receive<kafka::ProduceRequest>(id, kProduceVersion, kSecond);
      if (!answer || only(*answer).error_code != ErrorCode::kNone) return;
      acknowledged[only(*answer).base_offset] = value;
    }
  }

  void read_somewhere() {
    const auto led = world.leader("t", 0);
    if (!led || acknowledged.empty() || acknowledged.rbegin()->first <= trimmed_.value) return;
    const auto width = static_cast<std::uint64_t>(acknowledged.rbegin()->first - trimmed_.value);
    std::int64_t next = trimmed_.value + static_cast<std::int64_t>(prng_.next() % width);
    TestClient client = world.client(*led);
    if (!client.connected()) return;
    const auto answer = client.try_receive<kafka::FetchRequest>(
        client.send(fetch_of("t", 0, next), kFetchVersion), kFetchVersion, 2 * kSecond);
    if (!answer) return;
    ASSERT_NE(only(*answer).error_code, ErrorCode::kOffsetOutOfRange) << next;
    for (const auto& [offset, value] : records_of(only(*answer))) {
      ASSERT_EQ(offset, next++);
      ASSERT_TRUE(!acknowledged.contains(offset) || acknowledged.at(offset) == value) << offset;
    }
  }

  // A leader that was replaced without knowing it may lack the newest rows, but its own start obeys those that it has.
  void check() {
    for (std::size_t i = 0; i < world.size(); ++i) {
      const PartitionHost* one = world.runs(i) ? world.host(i, "t", 0) : nullptr;
      if (one != nullptr && one->serves()) check_rows(*one);
    }
  }

  void check_rows(const PartitionHost& leading) {
    const std::string folder = partition_folder("t", metadata().topic("t")->id, 0);
    Offset covered = trimmed_;
    for (const partition::ObjectRow& row : leading.partition().tier().rows()) {
      if (row.name.end <= trimmed_) continue;
      ASSERT_LE(row.name.first, covered);
      const auto object = bucket().objects().find(folder + row.name.text());
      ASSERT_NE(object, bucket().objects().end()) << row.name.text();
      ASSERT_EQ(object->second.size(), row.bytes);
      covered = row.name.end;
    }
    ASSERT_LE(leading.replica()->first_offset(), covered);
  }

  Prng prng_;
  Offset trimmed_{0};
};

TEST(TierFaults, NoAcknowledgedRecordIsLost) {
  const char* wanted = std::getenv("KONTIKI_TIER_SEEDS");
  const std::uint64_t seeds = wanted == nullptr ? 6 : std::stoull(wanted);
  for (std::uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    TierRun(seed).play();
  }
}

}  // namespace
}  // namespace kontiki::broker
