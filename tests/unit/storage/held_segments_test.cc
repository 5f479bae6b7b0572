// Held segments: the start passes needed entries, which stay readable, and everything else leaves the disk.
#include "storage/dump.h"
#include "storage/held/held_list.h"
#include "unit/storage/held.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::storage {
namespace {

TEST_F(HeldTest, OneWaitingJobKeepsNoFinishedOne) {
  fill(1000);
  filter->needed = {0};
  upkeep(3);
  EXPECT_GT(store().start(kLog).index, Index(700));
  EXPECT_EQ(held_offsets(store()), filter->needed);
  EXPECT_EQ(held_offsets(world.restart_machine()), filter->needed);
  EXPECT_LE(files(".seg").size(), 2u);
  filter->needed.clear();
  upkeep(1);
  EXPECT_FALSE(store().has_held(kLog));
  EXPECT_EQ(store().held_start(kLog), store().start(kLog));
  EXPECT_TRUE(files(".held").empty() && files(".hidx").empty());
}

TEST_F(HeldTest, ScatteredJobsAreRewrittenAndJoined) {
  fill(2000);
  need_every(10, 2000);
  upkeep(5);
  expect_all_needed(store());
  const std::uint64_t held = held_offsets(store()).size();
  EXPECT_LE(held, store().start(kLog).index.value / 10 + 1);
  EXPECT_LE(files(".held").size(), 2 * held * 448 / kSegment + 2);
  for (const std::string& path : files(".held"))
    EXPECT_EQ(dump_file(world.disk(), path, [](const auto&) {}), true);
  need_every(100, 2000);
  upkeep(3);
  expect_all_needed(world.restart_machine());
  EXPECT_LE(held_offsets(store()).size(), 40u);
  EXPECT_TRUE(errors.empty());
}

TEST_F(HeldTest, ASettledLogIsNotReadAgain) {
  fill(1000);
  for (std::int64_t offset = 0; offset < 1000; ++offset)
    if (offset % 4 != 0) filter->needed.insert(offset);
  upkeep(4);
  ASSERT_TRUE(store().has_held(kLog));
  EXPECT_TRUE(files(".held").empty()) << "three quarters are worth keeping";
  const std::uint64_t sifted = filter->sifted;
  filter->needed.erase(1);
  upkeep(4);
  EXPECT_EQ(filter->sifted, sifted);
}

// By the number of its records such a segment is nearly whole.
TEST_F(HeldTest, FewLargeFinishedJobsDoNotHideAmongSmallWaitingOnes) {
  job_bytes = [](std::uint64_t index) { return index % 10 == 0 ? 1500 : 20; };
  fill(2000);
  for (std::int64_t offset = 0; offset < 2000; ++offset)
    if (offset % 20 != 0) filter->needed.insert(offset);
  upkeep(4);
  ASSERT_TRUE(store().has_held(kLog));
  std::erase_if(filter->needed, [](std::int64_t offset) { return offset % 10 == 9; });
  upkeep(4);
  expect_all_needed(store());
  for (const std::int64_t offset : held_offsets(store())) ASSERT_NE(offset % 10, 9);
}

TEST_F(HeldTest, RecordsThatHaveNotExpiredStay) {
  fill(1000);
  filter->needed = {0};
  wall_ms = 0;
  upkeep(3);
  EXPECT_EQ(store().start(kLog).index, Index(0));
  store().set_nearly_full(true);
  store().hold(kLog, Index(500));
  upkeep(3);
  EXPECT_EQ(std::ssize(held_offsets(store())), store().start(kLog).next_offset.value);
  EXPECT_GT(store().start(kLog).index, Index(400));
}

TEST_F(HeldTest, EntriesBeyondTheAppliedStateAreLeftAlone) {
  fill(1000);
  store().hold(kLog, Index(800));
  HoldRule behind = rule();
  behind.applied = Index(400);
  store().clean_held(kLog, behind, [](const auto&) {});
  world.settle();
  EXPECT_TRUE(held_offsets(store()).contains(400));
  EXPECT_FALSE(held_offsets(store()).contains(0));
}

TEST_F(HeldTest, LargeJobsStayInTheirKeptFilesAndTheRestGoes) {
  job_bytes = [](std::uint64_t) { return 6000; };
  fill(400);
  ASSERT_GT(store().stats().kept_files, 30u);
  for (std::int64_t first = 0; first < 400; first += 40) filter->needed.insert({first, first + 1});
  upkeep(5);
  ASSERT_TRUE(files(".held").empty()) << "whole segments are held without a copy";
  expect_all_needed(store());
  EXPECT_LT(world.disk().bytes_used(), 2 * 20 * 6000 + 250'000u);
  world.restart_machine();
  upkeep(3);
  expect_all_needed(store());
}

// The start moves by retention, as it does once the topic is no queue any more.
TEST_F(HeldTest, RetentionAboveHeldSegmentsLeavesTheirKeptFiles) {
  job_bytes = [](std::uint64_t) { return 6000; };
  fill(100);
  need_every(1, 20);
  store().hold(kLog, Index(20));
  store().retain(kLog, {.below = Offset(80)}, 0, Index(100));
  world.flush();
  world.settle();
  ASSERT_GE(store().start(kLog).index, Index(70));
  expect_all_needed(store());
}

TEST_F(HeldTest, APowerLossAtAnyMomentLosesNoNeededEntry) {
  job_bytes = [](std::uint64_t index) { return index % 3 == 0 ? 5000 : 300; };
  fill(150);
  need_every(7, 150);
  std::uint64_t losses = 0;
  upkeep(3, [&] {
    AfterPowerLoss after(world, ++losses);
    ASSERT_TRUE(after.opened) << after.opened.error().message;
    const auto found = (*after.opened)->take_recovered();
    ASSERT_FALSE(found.at(0).damage) << *found.at(0).damage;
    expect_all_needed(**after.opened);
  });
  EXPECT_FALSE(files(".held").empty());
  EXPECT_GT(losses, 50u);
}

// With its index, the entries would be fetched one by one.
TEST_F(HeldTest, AMissingHeldSegmentIsDamageAtEveryStart) {
  fill(1000);
  need_every(10, 1000);
  upkeep(4);
  world.stop();
  for (const char* suffix : {".held", ".hidx"}) ASSERT_TRUE(world.disk().remove(files(suffix).front()));
  ASSERT_TRUE(world.disk().sync_dir("data/shard-0/groups/7"));
  world.open();
  EXPECT_TRUE(world.found(kLog.value)->damage);
  store().create(LogId(8));
  fill(400, LogId(8));  // the first log's state is written again
  world.restart_machine();
  EXPECT_TRUE(world.found(kLog.value)->damage);
}

TEST_F(HeldTest, ADamagedSegmentIsReportedAndTheOthersAreCleaned) {
  fill(1000);
  need_every(10, 1000);
  ASSERT_TRUE(world.disk().flip_bit(files(".seg").front(), 5000, 1));
  upkeep(5);
  EXPECT_EQ(errors, std::vector{ErrorCode::kDamaged});
  EXPECT_LE(files(".seg").size(), 3u);
}

TEST_F(HeldTest, ACopyIsDroppedIfMoreIsNeededMeanwhile) {
  fill(300);
  need_every(10, 300);
  upkeep(3, [&] {
    if (!files(".held").empty()) need_every(1, 300);
  });
  ASSERT_EQ(filter->needed.size(), 300u);
  ASSERT_TRUE(store().has_held(kLog));
  expect_all_needed(store());
}

TEST_F(HeldTest, ACopyWaitsForRoom) {
  fill(1000);
  need_every(3, 1000);
  hold();
  world.settle();
  world.disk().set_capacity(world.disk().bytes_used() + 2000);
  upkeep(2);
  EXPECT_TRUE(files(".held").empty());
  EXPECT_EQ(errors.front(), ErrorCode::kNoSpace);
  world.disk().set_capacity(world.disk().bytes_used() + 4 * kSegment);
  upkeep(4);
  EXPECT_LT(store().size_bytes(kLog), 1000 * 448 * 6 / 10);
  expect_all_needed(store());
}

TEST_F(HeldTest, LookupsByIndexAndByTimeFindHeldEntries) {
  fill(1000);
  filter->needed = {5, 500};
  upkeep(3);
  EXPECT_EQ(store().read_held(kLog, Index(501), Index(501), 1)->entries, std::vector{job(501)});
  EXPECT_TRUE(store().read_held(kLog, Index(502), Index(502), 1)->entries.empty());
  EXPECT_EQ(store().read_held(kLog, Index(1000), Index(1000), 1)->entries, std::vector{job(1000)});
  EXPECT_EQ((*store().find_timestamp(kLog, 1000, Offset(6), Index(1000)))->header.index, Index(501));
  EXPECT_EQ((*store().find_max_timestamp(kLog, Offset(5), Index(1000)))->header.index, Index(6));
}

TEST(HeldList, EveryListComesBackAndNoBytesGiveAnImpossibleOne) {
  Prng prng(1);
  for (int round = 0; round < 5000; ++round) {
    std::vector<HeldFile> files(prng.below(5));
    std::uint64_t last = 0;
    const auto any = [&] { return prng.next() >> (5 + prng.below(59)); };
    for (HeldFile& file : files) {
      const std::uint64_t first = last + 1 + any();
      last = first + any();
      file = {Index(first), Index(last), any()};
    }
    ByteWriter out;
    write_held_list(out, files);
    ByteReader whole(out.bytes());
    ASSERT_EQ(read_held_list(whole), files);
    ASSERT_TRUE(whole.at_end());
    out.data()[prng.below(out.size())] = static_cast<std::byte>(prng.next());
    ByteReader changed(out.bytes().first(out.size() - prng.below(2)));
    Index before;
    for (const HeldFile& file : read_held_list(changed).value_or(std::vector<HeldFile>())) {
      ASSERT_TRUE(before < file.first && file.first <= file.last);
      before = file.last;
    }
  }
}

}  // namespace
}  // namespace kontiki::storage
