// Retention: what is too old, too much or deleted goes, from segments and from the write-ahead log, and
// nothing else.
#include "unit/storage/segments.h"

#include <algorithm>

namespace kontiki::storage {
namespace {

TEST_F(SegmentTest, RetentionBySizeKeepsWhatItMustAndIsDurable) {
  world.open().create(kLog);
  fill(kLog, 1000);
  const std::size_t segments = segments_of(kLog);
  const auto size = static_cast<std::int64_t>(world.store().size_bytes(kLog));
  const Retention half{.bytes = size / 2};
  EXPECT_EQ(world.store().retain(kLog, half, 0, Index(0)), LogStart{}) << "past the snapshot";
  EXPECT_TRUE(world.store().retention_due(kLog, half, 0, Index(0)));
  const LogStart start = world.store().retain(kLog, half, 0, Index(1000));
  EXPECT_GT(start.index, Index(100));
  EXPECT_GE(static_cast<std::int64_t>(world.store().size_bytes(kLog)), size / 2);
  EXPECT_EQ(segments_of(kLog), segments) << "files went before the new start was durable";
  world.flush();
  EXPECT_LT(segments_of(kLog), segments);
  EXPECT_FALSE(world.store().retention_due(kLog, half, 0, Index(0)));
  for (int i = 0; i < 2; ++i) {
    Store& again = i == 0 ? world.store() : world.restart_machine();
    EXPECT_EQ(again.start(kLog), start);
    const Entry& cut = model[kLog][start.index.value - 1];
    EXPECT_EQ(start.term, cut.header.term);
    EXPECT_EQ(start.next_offset, cut.header.next_offset());
    const auto rest = all_entries(again, kLog);
    EXPECT_EQ(rest, std::vector<Entry>(model[kLog].begin() + static_cast<std::ptrdiff_t>(start.index.value),
                                       model[kLog].end()));
    EXPECT_EQ(again.read(kLog, start.index, start.index, 1).error().code, ErrorCode::kNotFound);
    EXPECT_EQ(again.read_from_offset(kLog, start.next_offset - 1, Index(1000), 1).error().code,
              ErrorCode::kNotFound);
    EXPECT_EQ(again.term_at(kLog, start.index), start.term);
  }
}

TEST_F(SegmentTest, RetentionByTimeAlsoTakesTheNewestSegment) {
  world.open().create(kLog);
  fill(kLog, 500);
  const Retention day{.time_ms = 1000};
  const LogStart some = world.store().retain(kLog, day, 1000 + 250 * 10 + 1000, Index(500));
  EXPECT_GT(some.index, Index(100));
  EXPECT_LE(some.index, Index(250));
  const LogStart all = world.store().retain(kLog, day, 1'000'000, Index(500));
  EXPECT_GT(all.index, Index(400));
  world.flush();
  EXPECT_EQ(segments_of(kLog), 0u);
  fill(kLog, 500);
  Store& again = world.restart_machine();
  EXPECT_EQ(again.start(kLog), all);
  EXPECT_EQ(all_entries(again, kLog).back(), model[kLog].back());
  EXPECT_EQ(again.last(kLog), Index(1000));
}

// A small or quiet partition may never fill a segment.
class TailRetention : public SegmentTest {
 protected:
  TailRetention() {
    world.options.wal_file_bytes = 1 << 20;
    world.options.wal_bytes_max = 1 << 20;
    world.open().create(kLog);
  }
  // The wall clock by which entries up to `index` have expired.
  static std::int64_t expired_at(std::uint64_t index) {
    return static_cast<std::int64_t>(1000 + index * 10) + kHour.time_ms + 1;
  }
  std::vector<Entry> rest_of_model(const LogStart& start) {
    return {model[kLog].begin() + static_cast<std::ptrdiff_t>(start.index.value), model[kLog].end()};
  }

  static constexpr Retention kHour{.time_ms = 3'600'000};
};

TEST_F(TailRetention, TakesWhatHasExpiredOnceASnapshotCoversIt) {
  fill(kLog, 40);
  const std::int64_t now = expired_at(40);
  EXPECT_EQ(retain_rested(kHour, now, Index(38)), LogStart{}) << "past the snapshot";
  EXPECT_TRUE(world.store().retention_due(kLog, kHour, now, Index(38)));
  const LogStart start = world.store().retain(kLog, kHour, now, Index(39));
  EXPECT_EQ(start, (LogStart{Index(39), Term(4), model[kLog].back().header.next_offset()}))
      << "all but the entry that opened the last term";
  EXPECT_FALSE(world.store().retention_due(kLog, kHour, now, Index(39)));
  EXPECT_EQ(world.store().retain(kLog, kHour, now, Index(40)), start);

  world.restart_machine();
  EXPECT_EQ(all_entries(world.store(), kLog), model[kLog]) << "the power went before that was durable";
  world.store().set_committed(kLog, Index(40));
  EXPECT_EQ(retain_rested(kHour, now), start);
  world.flush();
  fill(kLog, 10);
  Store& again = world.restart_machine();
  EXPECT_FALSE(world.found(7)->damage);
  EXPECT_EQ(again.start(kLog), start);
  EXPECT_EQ(all_entries(again, kLog), rest_of_model(start));
  EXPECT_EQ(segments_of(kLog), 0u) << "written once more only to be removed";
}

// Who follows the log gets to see records that are old when they come.
TEST_F(TailRetention, TakesNothingThatHasJustCome) {
  fill(kLog, 20);
  const std::int64_t rest_us = world.options.retention_rest_ms * 1000;
  const auto look = [&] { return world.store().retain(kLog, kHour, expired_at(1000), Index(1000)).index; };
  EXPECT_EQ(look(), Index(0));
  world.scheduler().run_for(rest_us - 500'000);
  EXPECT_EQ(look(), Index(0));
  fill(kLog, 9);
  world.scheduler().run_for(500'000);
  EXPECT_EQ(look(), Index(19));
  world.scheduler().run_for(rest_us);
  EXPECT_EQ(look(), Index(29));
}

TEST_F(TailRetention, IsNotDoneForAFewRecords) {
  fill(kLog, 40);
  EXPECT_EQ(retain_rested(kHour, expired_at(15)), LogStart{});
  EXPECT_EQ(retain_rested(kHour, expired_at(25)).index, Index(25));
  EXPECT_EQ(retain_rested(kHour, expired_at(28)).index, Index(25));
  world.flush();
  EXPECT_EQ(all_entries(world.restart_machine(), kLog), rest_of_model(world.store().start(kLog)));
}

TEST_F(TailRetention, BySizeLeavesLessThanASegmentTooMuch) {
  fill(kLog, 100);
  const auto size = [&] { return static_cast<std::int64_t>(world.store().size_bytes(kLog)); };
  world.store().set_segment_bytes(kLog, 2000);
  EXPECT_EQ(retain_rested({.bytes = size() - 1999}, 1'000'000), LogStart{});
  EXPECT_GT(retain_rested({.bytes = 5000}, 2'000'000).index, Index(50));
  EXPECT_GE(size(), 5000);
  EXPECT_LT(size(), 7000);
  world.flush();
  EXPECT_EQ(all_entries(world.restart_machine(), kLog), rest_of_model(world.store().start(kLog)));
}

// What a segment holds goes first, and nothing stays between it and the new start.
TEST_F(TailRetention, GoesOnWhereTheSegmentsEnd) {
  fill(kLog, 2000);  // more than a clean stop leaves in the log
  world.store().close();
  world.restart_process();
  EXPECT_GT(segments_of(kLog), 1u);
  fill(kLog, 30);
  EXPECT_LT(retain_rested(kHour, expired_at(1900)).index, Index(1900));
  EXPECT_EQ(retain_rested(kHour, expired_at(2030)).index, Index(2029));
  world.flush();
  EXPECT_EQ(segments_of(kLog), 0u);
  EXPECT_EQ(all_entries(world.restart_machine(), kLog), rest_of_model(world.store().start(kLog)));
}

TEST_F(SegmentTest, RecordsWithoutATimestampKeepNobodyFromExpiring) {
  world.open().create(kLog);
  const auto append = [&](std::uint64_t count, std::int64_t timestamp) {
    for (std::uint64_t i = 0; i < count; ++i) {
      const std::uint64_t index = world.store().last(kLog).value + 1;
      world.store().append(kLog, std::vector{data_entry(index, 1, static_cast<std::int64_t>(index) - 1,
                                                        filler(400, index), 1, timestamp)});
      world.flush();
      world.store().set_committed(kLog, Index(index));
    }
    world.settle();
  };
  append(100, -1);
  EXPECT_GT(segments_of(kLog), 2u);
  EXPECT_EQ(retain_rested({.time_ms = 1000}, 1'000'000), LogStart{});
  append(1, 1'900'000);
  append(1, -1);
  EXPECT_EQ(retain_rested({.time_ms = 1000}, 1'900'000), LogStart{});
  EXPECT_EQ(retain_rested({.time_ms = 1000}, 2'000'000).index, Index(101));
}

TEST_F(SegmentTest, SegmentsOfDeletedRecordsGoWhateverTheirAgeAndSize) {
  world.open().create(kLog);
  fill(kLog, 500);
  const Offset middle = model[kLog][250].header.base_offset;
  const Offset end = model[kLog].back().header.next_offset();
  EXPECT_EQ(world.store().retain(kLog, {}, 0, Index(500)), LogStart{});
  EXPECT_TRUE(world.store().retention_due(kLog, {.below = middle}, 0, Index(0)));
  EXPECT_EQ(world.store().retain(kLog, {.below = middle}, 0, Index(0)), LogStart{}) << "past the snapshot";
  const LogStart some = world.store().retain(kLog, {.below = middle}, 0, Index(500));
  EXPECT_GT(some.next_offset, Offset(100));
  EXPECT_LE(some.next_offset, middle) << "a record that is left went with deleted ones";
  EXPECT_FALSE(world.store().retention_due(kLog, {.below = middle}, 0, Index(0)));
  world.flush();
  EXPECT_EQ(world.restart_machine().start(kLog), some);
  EXPECT_GT(world.store().retain(kLog, {.below = end}, 0, Index(500)).index, Index(400));
  world.flush();
  EXPECT_EQ(segments_of(kLog), 0u) << "also the newest";
}

}  // namespace
}  // namespace kontiki::storage
