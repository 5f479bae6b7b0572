// A disk that is full ends no process: what finds no room waits, and is durable once there is some.
#include "world.h"

#include <map>

namespace kontiki::storage {
namespace {

constexpr std::int64_t kSecondUs = 1'000'000;

struct RoomTest : testing::Test {
  World world;
  std::uint64_t last = 0;

  void append(std::size_t bytes, std::int64_t timestamp = 1000) {
    ++last;
    world.store().append(kLog, std::vector{data_entry(last, 1, static_cast<std::int64_t>(last) - 1,
                                                      filler(bytes, last), 1, timestamp)});
  }
  // Whether it is durable after two seconds.
  bool flushes(std::shared_ptr<bool> done = std::make_shared<bool>(false)) {
    world.store().flush([done] { *done = true; });
    return world.scheduler().run_until([done] { return *done; }, 2 * kSecondUs);
  }
  void fill_disk(std::uint64_t free_bytes = 0) {
    world.disk().set_capacity(world.disk().bytes_used() + free_bytes);
  }
};

TEST_F(RoomTest, AFlushWaitsForRoom) {
  world.open().create(kLog);
  append(100'000);
  world.flush();
  fill_disk(10'000);
  append(100'000);
  const auto done = std::make_shared<bool>(false);
  EXPECT_FALSE(flushes(done));
  EXPECT_TRUE(world.store().waits_for_room());
  append(100);  // the log goes on meanwhile, in memory
  world.disk().set_capacity(std::nullopt);
  EXPECT_TRUE(world.scheduler().run_until([done] { return *done; }, kSecondUs));
  EXPECT_FALSE(world.store().waits_for_room());
  if (world.store().has_staged()) world.flush();
  EXPECT_EQ(all_entries(world.restart_machine(), kLog).size(), 3u);
}

TEST_F(RoomTest, TheSpareFileIsTheLastRoom) {
  world.options.wal_file_bytes = 64 << 10;
  world.options.wal_bytes_max = 128 << 10;
  world.open().create(kLog);
  while (!world.disk().exists(std::string(World::kDir) + "/wal/spare") || last % 10 != 0) {
    append(2'000);
    world.flush();
    world.store().set_committed(kLog, Index(last));
    world.scheduler().run_for(10'000);
    ASSERT_LT(last, 10'000u);
  }
  const std::uint64_t before = last;
  fill_disk();
  while (last < before + 100) {
    append(1'000);
    if (!flushes()) break;
  }
  EXPECT_GE(last - before, 30u) << "what is written there may be what frees some";
  world.disk().set_capacity(std::nullopt);
  world.scheduler().run_until([&] { return !world.store().in_flight(); }, 5 * kSecondUs);
  const auto entries = all_entries(world.restart_machine(), kLog);
  ASSERT_EQ(entries.size(), last);
  for (std::uint64_t i = 1; i <= last; ++i)
    EXPECT_EQ(entries[i - 1].payload, Slice::copy_of(filler(i <= before ? 2'000 : 1'000, i))) << i;
}

// A segment is named after its first entry, so the next try has the name of the one that found no room.
TEST_F(RoomTest, RetentionKeepsASegmentThatFoundNoRoomAtFirst) {
  constexpr Retention kForASecond{.time_ms = 1000};
  Store& store = world.open();
  store.create(kLog);
  append(5'000, 1'000);
  append(5'000, 9'000);
  world.flush();
  store.set_committed(kLog, Index(1));
  store.complete_segment(kLog);
  store.set_committed(kLog, Index(2));
  fill_disk(1'000);  // enough for a header
  store.complete_segment(kLog);
  ASSERT_EQ(store.first_in_memory(kLog), Index(2));
  EXPECT_EQ(store.retain(kLog, kForASecond, 1'000, Index(2)).index, Index(0));
  world.disk().set_capacity(std::nullopt);
  store.complete_segment(kLog);
  ASSERT_EQ(store.first_in_memory(kLog), Index(3));

  EXPECT_EQ(store.retain(kLog, kForASecond, 9'000, Index(2)).index, Index(1));
  world.flush();
  EXPECT_EQ(all_entries(store, kLog).size(), 1u);
  EXPECT_EQ(all_entries(world.restart_machine(), kLog).size(), 1u);
}

TEST_F(RoomTest, RetentionMayPassWhatFoundNoRoomWhileOtherSegmentsAreSynced) {
  constexpr LogId kFirstLog{1};
  world.options.wal_file_bytes = 16 << 10;
  world.options.wal_bytes_max = 16 << 10;
  world.options.retention_rest_ms = 0;
  Store& store = world.open();
  store.create(kFirstLog);
  store.create(kLog);
  store.append(kFirstLog, std::vector{data_entry(1, 1, 0, "small")});
  store.set_committed(kFirstLog, Index(1));
  world.disk().fail_nth(sim::DiskOp::kWrite, 1, env::DiskError::kNoSpace, "/groups/7/");
  const auto is_syncing = [&] { return store.first_in_memory(kFirstLog) == Index(2); };
  while (!is_syncing()) {
    ASSERT_LT(last, 100u);
    append(2'000);
    store.set_committed(kLog, Index(last));
    world.flush();
    world.scheduler().run_until(is_syncing, 10'000);
  }
  ASSERT_EQ(store.first_in_memory(kLog), Index(1));
  store.retain(kLog, {}, 0, Index(last));  // the entries rest
  ASSERT_EQ(store.retain(kLog, {.time_ms = 1}, 9'000, Index(last)).index, Index(last));
  world.scheduler().run_for(kSecondUs);
  append(100);
  world.flush();
  EXPECT_EQ(all_entries(world.restart_machine(), kLog).size(), 1u);
}

// Retention may have taken the first entries.
void expect_begins_with(Store& store, LogId id, const std::vector<std::string>& log) {
  const auto entries = all_entries(store, id);
  const std::size_t gone = store.start(id).index.value;
  ASSERT_GE(gone + entries.size(), log.size()) << "group " << id.value;
  for (std::size_t i = gone; i < log.size(); ++i)
    ASSERT_EQ(entries[i - gone].payload, Slice::copy_of(log[i])) << i;
}

// An entry's timestamp is its offset.
void retain_some(Store& store, LogId id, std::size_t entries, Prng& prng) {
  const auto expired = static_cast<std::int64_t>(prng.below(entries + 1));
  const Index before = store.start(id).index;
  const Index start = store.retain(id, {.time_ms = 0}, expired, Index(entries)).index;
  EXPECT_LE(start, std::max(before, Index(static_cast<std::uint64_t>(expired))));
}

// Everything that writes meets it at some time: the log, segments and their indexes, lists, snapshots, retention.
TEST(Room, ADiskThatIsFullNowAndThenLosesNothing) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    Prng prng(seed);
    World world(seed);
    world.options.wal_file_bytes = 16 << 10;
    world.options.wal_bytes_max = 32 << 10;
    world.options.index_interval_bytes = 512;
    world.options.retention_rest_ms = 0;
    world.options.kept_payload_bytes_min = prng.chance(1, 2) ? 1'000 : 64 << 10;
    world.open();
    std::map<LogId, std::vector<std::string>> durable;
    for (std::uint64_t id = 1; id <= 3; ++id) {
      durable[LogId(id)];
      world.store().create(LogId(id));
      world.store().set_segment_bytes(LogId(id), 8 << 10);
    }
    world.flush();
    for (int round = 0; round < 40; ++round) {
      if (prng.chance(1, 3)) world.disk().set_capacity(world.disk().bytes_used() + prng.below(20'000));
      auto written = durable;
      for (int i = 0; i < 8; ++i) {
        const LogId id(1 + prng.below(3));
        auto& log = written[id];
        const std::string payload = filler(1 + prng.below(3'000), prng.next());
        const auto offset = static_cast<std::int64_t>(log.size());
        world.store().append(id, std::vector{data_entry(log.size() + 1, 1, offset, payload, 1, offset)});
        log.push_back(payload);
      }
      bool done = false;
      world.store().flush([&] { done = true; });
      const auto run = [&](std::int64_t us) { world.scheduler().run_until([&] { return done; }, us); };
      run(kSecondUs);
      if (seed % 2 == 0) {
        world.scheduler().run_for(
            static_cast<std::int64_t>(prng.below(500)));  // perhaps into a sync of the mover
        for (const auto& [id, log] : durable) retain_some(world.store(), id, log.size(), prng);
      }
      if (!done) {
        AfterPowerLoss after(world, prng.next());
        ASSERT_TRUE(after.opened.has_value()) << after.opened.error().message;
        for (const auto& [id, log] : durable) expect_begins_with(**after.opened, id, log);
        world.store().upkeep();
        for (const auto& [id, log] : durable) expect_begins_with(world.store(), id, log);
        world.disk().set_capacity(std::nullopt);
        run(2 * kSecondUs);
      }
      ASSERT_TRUE(done);
      durable = std::move(written);
      for (const auto& [id, log] : durable) {
        world.store().set_committed(id, Index(log.size()));
        if (prng.chance(1, 4))
          world.store().save_snapshot(id, Index(log.size()), Slice::copy_of("state"), [] {});
      }
      world.store().upkeep();
      done = false;
      run(static_cast<std::int64_t>(prng.below(kSecondUs)));
      if (!prng.chance(1, 5)) continue;
      world.disk().set_capacity(std::nullopt);
      prng.chance(1, 2) ? world.restart_machine() : world.restart_process();
      for (const auto& [id, log] : durable) {
        expect_begins_with(world.store(), id, log);
        ASSERT_EQ(world.store().last(id), Index(log.size()));
        world.store().set_segment_bytes(id, 8 << 10);
      }
    }
  }
}

}  // namespace
}  // namespace kontiki::storage
