// Compaction: payloads that newer ones replace go, entries and their headers stay, whatever happens
// meanwhile.
#include "unit/storage/compaction.h"

#include "unit/storage/segments.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

class CompactionTest : public testing::Test {
 protected:
  CompactionTest() {
    make_small(world);
    world.open().create(kLog);
  }

  void put(const std::string& payload, std::int64_t timestamp = 1000) {
    const std::uint64_t index = world.store().last(kLog).value + 1;
    const Entry entry = data_entry(index, 1 + index / 100, world.store().next_offset(kLog).value, payload,
                                   1 + static_cast<std::uint32_t>(index % 3), timestamp);
    headers.push_back(entry.header);
    world.store().append(kLog, std::span(&entry, 1));
    world.flush();
    world.store().set_committed(kLog, entry.header.index);
  }
  // 200 keys in turn, each with a value that names the round.
  void put_rounds(int from, int to) {
    for (int round = from; round < to; ++round)
      for (int key = 0; key < 200; ++key)
        put("k" + std::to_string(key) + "=" + std::string(value_bytes, static_cast<char>('a' + round)));
    world.settle();
  }
  Result<void, Error> compact(std::int64_t now_ms = 1, std::int64_t gone_after_ms = 0, bool thorough = true) {
    std::optional<Result<void, Error>> result;
    world.store().compact(kLog, {}, now_ms,
                          std::make_unique<ByKey>(now_ms, gone_after_ms, thorough, keys_max),
                          [&](Result<void, Error> done) { result = std::move(done); });
    EXPECT_TRUE(world.store().is_compacting());
    world.scheduler().run_until([&] { return result.has_value(); }, 600'000'000);
    EXPECT_TRUE(result.has_value());
    EXPECT_FALSE(world.store().is_compacting());
    return result.value_or(Result<void, Error>{});
  }
  // What a reader who takes the newest value of each key ends up with; and no header has changed.
  std::map<std::string, std::string> newest() {
    std::map<std::string, std::string> values;
    const auto entries = all_entries(world.store(), kLog);
    EXPECT_EQ(entries.size(), headers.size());
    for (std::size_t i = 0; i < std::min(entries.size(), headers.size()); ++i) {
      EXPECT_EQ(entries[i].header, headers[i]);
      const std::string text(entries[i].payload.text());
      if (const auto equals = text.find('='); equals != std::string::npos)
        values[text.substr(0, equals)] = text.substr(equals + 1);
    }
    return values;
  }
  std::size_t whole_payloads() {
    return static_cast<std::size_t>(
        std::ranges::count_if(all_entries(world.store(), kLog),
                              [](const Entry& entry) { return entry.payload.text().contains('='); }));
  }
  void expect_whole_after_power_loss(std::uint64_t loss) {
    const AfterPowerLoss other(world, loss);
    ASSERT_TRUE(other.opened) << other.opened.error().message;
    const auto found = (*other.opened)->take_recovered();
    ASSERT_EQ(found.size(), 1u);
    ASSERT_FALSE(found[0].damage) << *found[0].damage;
    ASSERT_EQ(all_entries(**other.opened, kLog).size(), headers.size());
  }
  bool has_copies() {
    return std::ranges::any_of(world.disk().files(),
                               [](const std::string& path) { return path.ends_with(kCopySuffix); });
  }
  static constexpr std::string_view kCopySuffix = ".copy";

  World world;
  std::size_t value_bytes = 100;
  std::size_t keys_max = 10'000;
  std::vector<EntryHeader> headers;
};

TEST_F(CompactionTest, WhatIsReplacedGoesAndEveryEntryStays) {
  put_rounds(0, 5);
  const auto before = newest();
  const auto share = world.store().compaction_share(kLog, {});
  EXPECT_GT(share.dirty_bytes, 50'000u);
  EXPECT_EQ(share.clean_bytes, 0u);
  const std::uint64_t size = world.store().size_bytes(kLog);

  ASSERT_TRUE(compact());
  EXPECT_EQ(newest(), before);
  EXPECT_LT(world.store().size_bytes(kLog), size * 2 / 3);
  EXPECT_FALSE(has_copies());
  const auto after = world.store().compaction_share(kLog, {});
  EXPECT_EQ(after.dirty_bytes, 0u);
  EXPECT_GT(after.clean_bytes, 0u);

  world.restart_machine();
  EXPECT_EQ(newest(), before);
  EXPECT_EQ(world.store().compaction_share(kLog, {}).clean_bytes, after.clean_bytes);
  put_rounds(5, 8);
  const auto later = newest();
  ASSERT_TRUE(compact());
  EXPECT_EQ(newest(), later);
  EXPECT_LT(whole_payloads(), 500u);
}

TEST_F(CompactionTest, OffsetsAndTimesAreFoundAsBefore) {
  put_rounds(0, 4);
  ASSERT_TRUE(compact());
  for (const auto& header : headers) {
    const auto read = world.store().read_from_offset(kLog, header.base_offset, world.store().last(kLog), 1);
    ASSERT_TRUE(read && !read->empty());
    EXPECT_EQ(read->front().header, header);
  }
  const auto found = world.store().find_timestamp(kLog, 1000, Offset(0), world.store().last(kLog));
  ASSERT_TRUE(found && *found);
  EXPECT_EQ((*found)->header, headers.front());
}

TEST_F(CompactionTest, NothingBehindTheLimitTakesPart) {
  for (int i = 0; i < 600; ++i) put("same=" + std::string(50, 'x'), i);
  world.settle();
  const Offset below(300);
  EXPECT_EQ(world.store().clean_below(kLog), Offset(0));
  world.store().compact(kLog, {.below = below}, 1, std::make_unique<ByKey>(1, 0), [](const auto&) {});
  world.settle();
  EXPECT_EQ(world.store().compaction_share(kLog, {.below = below}).dirty_bytes, 0u);
  EXPECT_GT(world.store().clean_below(kLog), Offset(100));
  EXPECT_LE(world.store().clean_below(kLog), below);
  for (const auto& entry : all_entries(world.store(), kLog)) {
    if (entry.header.base_offset >= below) {
      EXPECT_TRUE(entry.payload.text().contains('='));
    }
  }
}

TEST_F(CompactionTest, NothingNewerThanTheLimitTakesPart) {
  for (int i = 0; i < 600; ++i) put("same=" + std::string(50, 'x'), i);
  world.settle();
  const auto some = world.store().compaction_share(kLog, {.newest_ms = 200});
  const auto all = world.store().compaction_share(kLog, {});
  EXPECT_GT(some.dirty_bytes, 0u);
  EXPECT_LT(some.dirty_bytes, all.dirty_bytes);
  world.store().compact(kLog, {.newest_ms = 200}, 1, std::make_unique<ByKey>(1, 0), [](const auto&) {});
  world.settle();
  const auto entries = all_entries(world.store(), kLog);
  for (const auto& entry : entries) {
    if (entry.header.max_timestamp <= 200) continue;
    EXPECT_TRUE(entry.payload.text().contains('='));
  }
  EXPECT_FALSE(entries.front().payload.text().contains('='));
}

// What newer entries replace is learned in parts, which end anywhere in a segment.
TEST_F(CompactionTest, MoreThanCanBeLearnedAtOnceTakesRounds) {
  put("gone=" + std::string(50, 'x'));
  put_rounds(0, 5);
  put("gone=");
  put_rounds(5, 6);
  const auto before = newest();
  keys_max = 37;
  int turns = 0;
  for (; world.store().compaction_share(kLog, {}).dirty_bytes != 0; ++turns) ASSERT_TRUE(compact(1000, 100));
  EXPECT_GT(turns, 3) << "others have to have their turn";
  EXPECT_EQ(newest(), before);
  EXPECT_LT(whole_payloads(), 300u) << "as if it had been learned at once";
  put_rounds(6, 7);
  keys_max = 10'000;
  ASSERT_TRUE(compact(2000, 100));
  EXPECT_FALSE(newest().contains("gone"));
}

// They have nothing to lose; and a deletion at the end of the log must not go for their sake, or readers
// would wait for what comes after it.
TEST_F(CompactionTest, SegmentsWithoutRecordsAreNoReason) {
  put_rounds(0, 3);
  world.store().complete_segment(kLog);
  ASSERT_TRUE(compact());
  for (int i = 0; i < 400; ++i) {
    const std::uint64_t index = world.store().last(kLog).value + 1;
    const Entry entry = other_entry(index, 100, world.store().next_offset(kLog).value);
    world.store().append(kLog, std::span(&entry, 1));
    world.flush();
    world.store().set_committed(kLog, entry.header.index);
  }
  world.store().complete_segment(kLog);
  EXPECT_EQ(world.store().compaction_share(kLog, {}).dirty_bytes, 0u);
}

// A reader who has seen the value must get to see that it is gone, and one who begins later must not see the
// value without that.
TEST_F(CompactionTest, ADeletionStaysForItsTimeAndGoesWhenNothingIsLeftBeforeIt) {
  put("gone=" + std::string(50, 'x'));
  put("gone=");
  put_rounds(0, 3);
  ASSERT_TRUE(compact(1000, 100));
  EXPECT_EQ(newest().at("gone"), "") << "the first time it only begins";
  put_rounds(3, 4);
  ASSERT_TRUE(compact(1050, 100));
  EXPECT_EQ(newest().at("gone"), "");
  put_rounds(4, 5);
  ASSERT_TRUE(compact(1101, 100));
  EXPECT_FALSE(newest().contains("gone"));
}

TEST_F(CompactionTest, ADeletionStaysForGoodWhereSomethingMayBeLeftBeforeIt) {
  put("gone=");
  put_rounds(0, 3);
  ASSERT_TRUE(compact(1000, 0, false));
  put_rounds(3, 4);
  ASSERT_TRUE(compact(5000, 0));
  EXPECT_TRUE(newest().contains("gone"));
}

TEST_F(CompactionTest, KeptFilesGoWhenNothingPointsToThemAnyMore) {
  world.options.kept_payload_bytes_min = 60;
  value_bytes = 300;
  world.flush();
  world.restart_process();
  put_rounds(0, 5);
  ASSERT_GT(world.store().stats().kept_files, 50u);
  const auto before = newest();
  ASSERT_TRUE(compact());
  EXPECT_LE(world.store().stats().kept_files, 4u) << "of the segment that takes more";
  EXPECT_EQ(newest(), before);
  world.restart_machine();
  EXPECT_LE(world.store().stats().kept_files, 4u) << "of the segment that takes more";
  EXPECT_EQ(newest(), before);
}

TEST_F(CompactionTest, ALogThatGoesOrBeginsAnewMeanwhileIsLeftAlone) {
  put_rounds(0, 3);
  for (int steps = 1; steps < 60; steps += 3) {
    world.store().compact(kLog, {}, 1, std::make_unique<ByKey>(1, 0), [](const auto&) {});
    for (int i = 0; i < steps; ++i) world.scheduler().step();
    headers.clear();
    if (steps % 2 == 0) {
      const LogStart start{world.store().last(kLog), Term(20), world.store().next_offset(kLog)};
      world.store().reset(kLog, start);
    } else {
      world.store().remove(kLog);
      world.flush();
      world.store().create(kLog);
    }
    world.flush();
    world.settle();
    EXPECT_FALSE(world.store().is_compacting());
    EXPECT_FALSE(has_copies());
    headers.clear();
    for (int i = 0; i < 200; ++i) put("k" + std::to_string(i % 9) + "=" + std::string(99, 'v'));
    EXPECT_EQ(newest().size(), 9u);
  }
}

// Retention takes the segment that is being copied, or those around it.
TEST_F(CompactionTest, RetentionGoesOnMeanwhile) {
  put_rounds(0, 5);
  world.store().compact(kLog, {}, 1, std::make_unique<ByKey>(1, 0), [](const auto&) {});
  while (world.store().is_compacting() && world.store().size_bytes(kLog) > 20'000) {
    for (int i = 0; i < 7; ++i) world.scheduler().step();
    const auto bytes = static_cast<std::int64_t>(world.store().size_bytes(kLog)) - 9'000;
    world.store().retain(kLog, {.bytes = bytes}, 1, world.store().last(kLog));
    world.flush();
  }
  world.settle();
  EXPECT_FALSE(has_copies());
  const auto entries = all_entries(world.store(), kLog);
  ASSERT_FALSE(entries.empty());
  EXPECT_EQ(entries.back().header, headers.back());
  world.restart_machine();
  EXPECT_EQ(all_entries(world.store(), kLog), entries);
}

// The log is moved to segments in steps, and how far it got is durable with the next flush only. If that does
// not come, what was durable before speaks of the segment as it was then.
TEST_F(CompactionTest, AStateThatCountsOnTheOldLengthIsNotTheNewestAnyMore) {
  world.options.wal_file_bytes = 3u << 20;
  world.options.wal_bytes_max = 3u << 20;
  world.options.segment_bytes = 700'000;
  world.options.kept_payload_bytes_min = 64u << 10;
  world.flush();
  world.restart_process();
  int moments = 0;
  for (int i = 0; i < 1500; ++i) {
    put("k" + std::to_string(i % 5) + "=" + std::string(9'000, 'v'));
    world.settle();
    if (!world.store().has_staged()) continue;
    ++moments;
    const Offset clean_below = world.store().clean_below(kLog);
    ASSERT_TRUE(compact());
    const bool has_replaced = world.store().clean_below(kLog) != clean_below;
    EXPECT_FALSE(has_replaced && world.store().has_staged()) << "the newest state is not durable";
    expect_whole_after_power_loss(1);
    if (HasFailure()) return;
  }
  EXPECT_GT(moments, 5);
}

// The process dies before the name of the copy is durable, and the next one, which has found the copy, loses
// power.
TEST_F(CompactionTest, ANameThatWasFoundOnceStays) {
  world.options.kept_payload_bytes_min = 60;
  value_bytes = 300;
  world.flush();
  for (std::uint64_t nth = 1; nth <= 12; ++nth) {
    world.restart_process();
    put_rounds(0, 2);
    const auto before = newest();
    world.disk().fail_nth(sim::DiskOp::kSyncDir, nth, env::DiskError::kIo, "groups/7");
    EXPECT_THROW((void)compact(), Fatal);
    world.stop();
    world.disk().clear_faults();
    world.open();
    for (std::uint64_t loss = 1; loss <= 10; ++loss) {
      expect_whole_after_power_loss(loss);
      if (HasFailure()) return;
    }
    EXPECT_EQ(newest(), before);
  }
}

// However often it is asked, and whatever is written.
TEST_F(CompactionTest, TheMoreSegmentsThereAreTheLaterTheNextIsComplete) {
  int completed = 0;
  for (std::int64_t now_ms = 1; now_ms < 7'200'000; now_ms += 2'000) {
    put("key=value");
    if (!world.store().is_segment_due(kLog, {.ms = 1'000, .steady_ms = now_ms})) continue;
    world.store().complete_segment(kLog);
    EXPECT_FALSE(world.store().is_segment_due(kLog, {.ms = 0, .steady_ms = now_ms})) << "nothing is left";
    ++completed;
  }
  EXPECT_GT(completed, 15);
  EXPECT_LT(completed, 40);
  const auto before = newest();
  ASSERT_TRUE(compact());
  EXPECT_EQ(newest(), before);
  world.restart_machine();
  EXPECT_EQ(newest(), before);
}

// It moves in steps, one for each call.
TEST_F(CompactionTest, ALongSegmentIsCompleteAfterAFewCalls) {
  world.options.wal_bytes_max = 256u << 20;
  world.options.segment_bytes = 64u << 20;
  world.flush();
  world.restart_process();
  for (int i = 0; i < 200; ++i) put("k" + std::to_string(i % 5) + "=" + std::string(50'000, 'v'));
  EXPECT_FALSE(world.store().is_segment_due(kLog, {.ms = 1'000, .steady_ms = 1}));
  int calls = 0;
  for (; world.store().is_segment_due(kLog, {.ms = 1'000, .steady_ms = 2'000 + calls}); ++calls)
    world.store().complete_segment(kLog);
  EXPECT_EQ(calls, 3);
  EXPECT_GT(world.store().compaction_share(kLog, {}).dirty_bytes, 9'000'000u);
}

// A copy is nothing that anybody counts on yet.
TEST_F(CompactionTest, ADiskThatRefusesTheCopyCostsNothing) {
  put_rounds(0, 4);
  const auto before = newest();
  for (const auto op : {sim::DiskOp::kOpen, sim::DiskOp::kWrite, sim::DiskOp::kSync}) {
    world.disk().fail_nth(op, 2, env::DiskError::kNoSpace, std::string(kCopySuffix));
    const auto refused = compact();
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, ErrorCode::kNoSpace);
    world.disk().clear_faults();
    EXPECT_FALSE(has_copies());
    EXPECT_EQ(newest(), before);
  }
  ASSERT_TRUE(compact());
  EXPECT_EQ(world.store().compaction_share(kLog, {}).dirty_bytes, 0u);
}

TEST_F(CompactionTest, DamageIsSaid) {
  put_rounds(0, 3);
  for (const auto& path : world.disk().files())
    if (path.ends_with(".seg")) {
      world.disk().flip_bit(path, 3000, 1);
      break;
    }
  const auto result = compact();
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().code, ErrorCode::kDamaged);
}

}  // namespace
}  // namespace kontiki::storage
