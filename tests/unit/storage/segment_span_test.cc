// A segment covers a bounded time, by the timestamps of its records. Wrong timestamps make no flood of files.
#include "base/prng.h"
#include "unit/storage/segments.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

class SegmentSpanTest : public SegmentTest {
 protected:
  static constexpr std::int64_t kMinuteMs = 60'000;
  static constexpr std::int64_t kNowMs = 1'800'000'000'000;
  static constexpr Retention kTenMinutes{.time_ms = 10 * kMinuteMs, .segment_ms = kMinuteMs};

  SegmentSpanTest() {
    world.options.segment_bytes = 1u << 30;
    world.open().create(kLog);
  }
  // Retention looks at the log, but no snapshot lets it drop anything.
  void put(std::int64_t timestamp, std::int64_t now_ms) {
    world.store().retain(kLog, kTenMinutes, now_ms, Index(0));
    append(timestamp);
  }
  void append(std::int64_t timestamp) {
    Store& store = world.store();
    const std::uint64_t index = store.last(kLog).value + 1;
    store.append(kLog, std::vector{data_entry(index, 1, static_cast<std::int64_t>(index) - 1,
                                              filler(1000, index), 1, timestamp)});
    world.flush();
    store.set_committed(kLog, Index(index));
    world.settle();
  }
};

TEST_F(SegmentSpanTest, AQuietLogLosesItsOldRecordsInTime) {
  for (std::int64_t second = 0; second < 1800; second += 2) {
    const std::int64_t now_ms = kNowMs + second * 1000;
    if (second % 100 == 50) world.restart_process().set_committed(kLog, world.store().last(kLog));
    put(now_ms, now_ms);
    const Offset start =
        world.store().retain(kLog, kTenMinutes, now_ms, world.store().last(kLog)).next_offset;
    const std::int64_t oldest_s = second - 2 * start.value;
    ASSERT_LE(oldest_s, 660) << second;
    ASSERT_GE(oldest_s, std::min<std::int64_t>(second, 598)) << second;
  }
  EXPECT_LE(segments_of(kLog), 13u);
}

TEST_F(SegmentSpanTest, EventsOfPastYearsShareASegment) {
  put(kNowMs - 501 * 1440 * kMinuteMs, kNowMs);
  for (std::int64_t day = 500; day > 0; --day) append(kNowMs - day * 1440 * kMinuteMs);
  EXPECT_EQ(segments_of(kLog), 1u);
}

TEST_F(SegmentSpanTest, EventsOfComingYearsShareASegment) {
  for (std::int64_t day = 0; day < 500; ++day) put(kNowMs + day * 1440 * kMinuteMs, kNowMs);
  EXPECT_LE(segments_of(kLog), 2u);
}

TEST_F(SegmentSpanTest, RandomTimesMakeNoMoreSegmentsThanRightOnes) {
  Prng prng(1);
  put(kNowMs - 9 * kMinuteMs, kNowMs);
  for (int i = 0; i < 500; ++i) put(kNowMs - static_cast<std::int64_t>(prng.below(100 * kMinuteMs)), kNowMs);
  EXPECT_LE(segments_of(kLog), 11u);
}

TEST_F(SegmentSpanTest, ASegmentOfACompactedLogIsDueByItsFirstRecord) {
  put(kNowMs, kNowMs);
  world.restart_process().set_committed(kLog, Index(1));
  const auto is_due = [&](std::int64_t age_ms) {
    return world.store().is_segment_due(kLog, {.ms = kMinuteMs, .wall_ms = kNowMs + age_ms});
  };
  EXPECT_FALSE(is_due(kMinuteMs - 1));
  ASSERT_TRUE(is_due(kMinuteMs));
  world.store().complete_segment(kLog);
  put(kNowMs - kMinuteMs, kNowMs);
  EXPECT_FALSE(is_due(kMinuteMs)) << "old timestamps would make a segment each second";
}

}  // namespace
}  // namespace kontiki::storage
