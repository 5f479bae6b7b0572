// The scrub reads all files from the device at an even pace, goes on after a start, and raises no false alarm.
#include "storage/repair/scrub_marks.h"
#include "unit/storage/mending.h"

#include <gmock/gmock.h>

namespace kontiki::storage {
namespace {

class Scrub : public MendingTest {
 protected:
  ScrubStatus status() { return store().scrubber().status(); }
  std::string file(std::string_view suffix) {
    for (const std::string& path : world.disk().files())
      if (path.ends_with(suffix)) return path;
    ADD_FAILURE() << "no file ends with " << suffix;
    return {};
  }
  void append_large(std::uint64_t count) {
    for (std::uint64_t i = 0; i < count; ++i) {
      const Entry& before = model[kLog].back();
      const std::uint64_t index = before.header.index.value + 1;
      model[kLog].push_back(data_entry(index, 21, before.header.next_offset().value, filler(9'000, index)));
      store().append(kLog, std::span(&model[kLog].back(), 1));
      world.flush();
      store().set_committed(kLog, Index(index));
    }
    world.settle();
  }
};

TEST_F(Scrub, IsOffWithoutAPeriod) {
  flip(43);
  scrub_every(0);
  run_seconds(20);
  EXPECT_EQ(world.disk().counters().direct_reads, 0U);
  EXPECT_FALSE(segment_repair().damage_of(kLog));
}

TEST_F(Scrub, FindsADamagedEntryOnTheDevice) {
  flip(43);
  const std::uint64_t waiting_reads = world.disk().counters().reads_that_may_wait;
  scrub();
  EXPECT_GT(world.disk().counters().direct_reads, 0U);
  EXPECT_EQ(world.disk().counters().reads_that_may_wait, waiting_reads);
  EXPECT_EQ(supply_all(), 1U);
  expect_whole();
}

TEST_F(Scrub, FindsADamagedKeptPayload) {
  append_large(20);
  ASSERT_TRUE(world.disk().flip_bit(file(".kept"), world.disk().contents(file(".kept"))->size() - 5'000, 1));
  scrub();
  EXPECT_EQ(supply_all(), 1U);
  expect_whole();
}

TEST_F(Scrub, WritesIndexesAndHeadersAnew) {
  for (const char* suffix : {".idx", ".seg", "/store"}) {
    const std::string path = file(suffix);
    const Slice before = *world.disk().contents(path);
    ASSERT_TRUE(world.disk().flip_bit(path, 25, 1));
    scrub();
    EXPECT_EQ(world.disk().contents(path)->sub(16, 16), before.sub(16, 16)) << path;
  }
  EXPECT_EQ(segment_repair().mended_count(), 2U);
  expect_whole();
}

TEST_F(Scrub, ReportsADamagedSnapshot) {
  int reports = 0;
  store().scrubber().on_damaged_snapshot([&](LogId, const Error&) { ++reports; });
  store().save_snapshot(kLog, Index(3), Slice::copy_of(filler(600'000, 1)), [] {});
  scrub();
  EXPECT_EQ(reports, 0);
  ASSERT_TRUE(world.disk().flip_bit(file("/snapshot"), 500'000, 1));
  scrub();
  EXPECT_GT(reports, 0);
}

// A segment must not come to point to the damaged payload.
TEST_F(Scrub, ReplacesADamagedFileOfTheWriteAheadLogFromMemory) {
  world.options.wal_file_bytes = 64 << 10;
  world.options.wal_bytes_max = 1 << 20;
  world.restart_process();
  store().set_committed(kLog, Index(200));
  append_large(20);
  for (const std::string& path : world.disk().files())
    if (path.ends_with(".wal") && world.disk().contents(path)->size() > 30'000) {
      ASSERT_TRUE(world.disk().flip_bit(path, 25'000, 1));
    }
  scrub_every(2'000);
  run_seconds(20);
  EXPECT_FALSE(status().damaged_wal);
  expect_whole();
  EXPECT_FALSE(store().set_aside());
}

TEST_F(Scrub, SpreadsItsReadsOverThePeriod) {
  append_large(200);
  scrub_every(100'000);
  std::vector<std::uint64_t> verified;
  for (int part = 0; part < 4; ++part) {
    run_seconds(24);
    verified.push_back(status().verified_bytes);
    EXPECT_EQ(status().completed_ms != 0, part == 3);
  }
  const auto all = static_cast<double>(verified.back());
  EXPECT_GT(all, 1'800'000);
  for (std::size_t part = 0; part < 3; ++part)
    EXPECT_NEAR(static_cast<double>(verified[part]) / all, static_cast<double>(part + 1) * 24 / 87.5, 0.05);
}

TEST_F(Scrub, KeepsItsLimitAndSaysThatItIsLate) {
  append_large(200);
  scrub_every(5'000, 100'000);
  run_seconds(20);
  EXPECT_LT(status().verified_bytes, 2'200'000U);
  EXPECT_TRUE(status().is_late);
  run_seconds(60);
  EXPECT_NE(status().completed_ms, 0);
}

TEST_F(Scrub, GoesOnAfterAStartAndRemembersDamage) {
  append_large(200);
  flip(43);
  scrub_every(100'000);
  run_seconds(60);
  const std::uint64_t before = status().verified_bytes;
  world.restart_process();
  scrub_every(100'000);
  run_seconds(1);
  EXPECT_TRUE(segment_repair().damage_of(kLog));
  run_seconds(33);
  EXPECT_NE(status().completed_ms, 0);
  EXPECT_LT(status().verified_bytes, before * 2 / 3);
}

TEST_F(Scrub, WritesNoFileThatAReleasedVersionLacks) {
  store().scrubber().set_settings({2'000, 1 << 30, [] { return false; }});
  run_seconds(5);
  EXPECT_NE(status().completed_ms, 0);
  EXPECT_FALSE(world.disk().exists(std::string(World::kDir) + "/scrub"));
}

class HalvingCompaction final : public Compaction {
 public:
  bool note(const Entry&) override { return true; }
  void next_round() override {}
  std::optional<Slice> reduce(const Entry& entry, std::optional<std::int64_t>) override {
    return entry.payload.sub(0, entry.payload.size() / 2);
  }
  bool is_thorough() const override { return true; }
};

TEST_F(Scrub, RetentionCompactionAndNewSnapshotsRaiseNoAlarm) {
  int alarms = 0;
  store().scrubber().on_damaged_snapshot([&](LogId, const Error&) { ++alarms; });
  segment_repair().on_change([&](LogId) { ++alarms; });
  world.disk().set_sync_delay_us(100, 30'000);
  scrub_every(500);
  for (std::uint64_t round = 0; round < 60; ++round) {
    store().upkeep();
    if (!store().is_compacting())
      store().compact(kLog, {}, 1, std::make_unique<HalvingCompaction>(), [](const Result<void, Error>&) {});
    store().save_snapshot(kLog, Index(3), Slice::copy_of(filler(600'000, round)), [] {});
    store().retain(kLog, {.bytes = 30'000}, 0, store().last(kLog));
    fill(kLog, 20);
    EXPECT_FALSE(status().damaged_wal);
  }
  EXPECT_NE(status().completed_ms, 0);
  EXPECT_GT(store().start(kLog).index, Index(200));
  EXPECT_EQ(alarms, 0);
}

TEST(ScrubMarksBytes, ComeBackOrAreRefused) {
  Prng prng(5);
  for (int i = 0; i < 300; ++i) {
    ScrubMarks marks{.began_ms = static_cast<std::int64_t>(prng.below(1ULL << 50)),
                     .completed_ms = static_cast<std::int64_t>(prng.below(1ULL << 50)),
                     .is_under_way = prng.chance(1, 2),
                     .log_id = LogId(prng.next()),
                     .next = Index(prng.next())};
    for (std::uint64_t n = prng.below(5); n > 0; --n) marks.damaged.emplace_back(prng.next(), prng.next());
    std::string bytes(encode_scrub_marks(marks).text());
    EXPECT_EQ(decode_scrub_marks(as_bytes(bytes + "the rest of longer marks")), marks);
    EXPECT_FALSE(decode_scrub_marks(as_bytes(bytes).first(prng.below(bytes.size()))));
    char& byte = bytes[prng.below(bytes.size())];
    byte = static_cast<char>(byte ^ static_cast<char>(1 + prng.below(255)));
    EXPECT_FALSE(decode_scrub_marks(as_bytes(bytes)));
  }
}

}  // namespace
}  // namespace kontiki::storage
