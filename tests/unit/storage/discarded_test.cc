// What is not needed any more goes at once by name, and its space is given back beside the shard, which has
// other groups to serve meanwhile.
#include "unit/storage/damage.h"

#include <gmock/gmock.h>

namespace kontiki::storage {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr LogId kOther{8};
const std::string kDir = World::kDir;

class DiscardedTest : public DamageTest {
 protected:
  // Many segments of the one group, and something of another.
  DiscardedTest() {
    world.open().create(kLog);
    world.store().create(kOther);
    world.store().append(kOther, std::vector{data_entry(1, 1, 0, "stays")});
    fill(700);
    world.store().save_snapshot(kLog, Index(400), Slice::copy_of("state"), [] {});
    world.settle();
    EXPECT_GT(segments(world.disk()), 20u);
  }
  // Another process, on a disk of its own.
  std::unique_ptr<Store> open(sim::SimDisk& disk) {
    auto store = Store::open(disk, executor_, clock_, kDir, world.options);
    EXPECT_TRUE(store.has_value()) << store.error().message;
    return store ? std::move(*store) : nullptr;
  }
  static std::size_t segments(const sim::SimDisk& disk) {
    const auto is_segment = [](const std::string& path) { return path.ends_with(".seg"); };
    return static_cast<std::size_t>(std::ranges::count_if(disk.files(), is_segment));
  }
  void expect_no_leftover(sim::SimDisk& disk) {
    EXPECT_EQ(segments(disk), 0u);
    EXPECT_THAT(*disk.list(kDir + "/groups"), IsEmpty());
    EXPECT_THAT(*disk.list(kDir + "/discarded"), IsEmpty());
  }

 private:
  sim::SimClock clock_{world.scheduler()};
  sim::SimExecutor executor_{world.scheduler()};
};

TEST_F(DiscardedTest, TheShardRemovesNoFileOfADeletedGroupItself) {
  const auto before = world.disk().counters().removes;
  world.store().remove(kLog);
  EXPECT_THAT(*world.disk().list(kDir + "/groups"), ElementsAre("7")) << "its removal is not durable yet";
  world.flush();
  EXPECT_THAT(*world.disk().list(kDir + "/groups"), IsEmpty());
  EXPECT_GT(segments(world.disk()), 20u) << "all at once, on the shard";
  world.settle();
  expect_no_leftover(world.disk());
  EXPECT_EQ(world.disk().counters().removes, before);
}

TEST_F(DiscardedTest, NorOfSegmentsThatRetentionOrASnapshotOfTheLeaderDrops) {
  const auto all = segments(world.disk());
  const auto before = world.disk().counters().removes;
  world.store().retain(kLog, {.below = Offset(250)}, 0, Index(400));
  world.flush();
  world.settle();
  EXPECT_LT(segments(world.disk()), all - 5);
  EXPECT_EQ(all_entries(world.store(), kLog).back(), entries.back());
  world.store().reset(kLog, {Index(1000), Term(50), Offset(999)});
  world.flush();
  world.settle();
  EXPECT_EQ(segments(world.disk()), 0u);
  EXPECT_EQ(world.disk().counters().removes, before);
}

// At any moment of the removal.
TEST_F(DiscardedTest, ACrashMeanwhileLeavesNothingBehindAndTakesNothingElse) {
  world.store().retain(kLog, {.below = Offset(250)}, 0, Index(400));
  world.flush();
  world.store().remove(kLog);
  world.flush();
  std::vector<std::unique_ptr<sim::SimDisk>> crashed;
  for (std::uint64_t seed = 1; !world.disk().list(kDir + "/discarded")->empty(); ++seed) {
    crashed.push_back(world.disk().clone(seed));
    if (seed % 4 != 0) crashed.back()->power_loss();
    ASSERT_TRUE(world.scheduler().step());
  }
  EXPECT_GT(crashed.size(), 10u);
  for (const auto& disk : crashed) {
    const auto store = open(*disk);
    ASSERT_TRUE(store);
    EXPECT_FALSE(store->has(kLog));
    EXPECT_EQ(all_entries(*store, kOther).at(0).payload.text(), "stays");
    world.settle();
    expect_no_leftover(*disk);
  }
}

// A replica moves away and back:
//   1. it is removed, with its snapshot;  2. it is created again, and that is durable;
//   3. the power goes: the folder has its old name again, unless that was gone for good before 2.
TEST_F(DiscardedTest, WhatAReplicaHadBeforeItCameBackStaysAway) {
  world.store().remove(kLog);
  world.flush();
  world.store().create(kLog);
  world.flush();
  for (std::uint64_t seed = 1; seed <= 50 && !HasFailure(); ++seed) {
    const auto disk = world.disk().clone(seed);
    disk->power_loss();
    const auto store = open(*disk);
    ASSERT_TRUE(store && store->has(kLog));
    EXPECT_EQ(store->last(kLog), Index(0));
    EXPECT_FALSE(store->load_snapshot(kLog)->has_value());
  }
}

}  // namespace
}  // namespace kontiki::storage
