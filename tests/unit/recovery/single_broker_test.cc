// A single broker has nobody to repair it. It serves what the damage has not touched, and `kontiki recover` skips the
// rest.
#include "sim/disk_copy.h"
#include "unit/recovery/disaster.h"

#include <algorithm>

namespace kontiki::recovery {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;

class SingleBroker : public testing::Test, protected Disaster {
 protected:
  SingleBroker() : Disaster({.nodes = 1, .shards = 1, .seed = 2, .small_wal = true}) {
    world.create_topic("orders", 1, 1);
    world.create_topic("clicks", 1, 1);
  }
  void three_clicks() {
    produce("orders", 0, "order");
    for (const char* value : {"first", "second", "third"}) produce("clicks", 0, value);
    EXPECT_TRUE(world.stop(0));
  }
  void fill_segments(const std::string& topic) {
    for (int i = 0; i < 100; ++i) produce(topic, 0, std::string(4000, 'x'));
    world.sim().run_for(2 * kSecond);
  }
};

TEST_F(SingleBroker, ServesTheOtherLogsAndNamesTheLostOffsets) {
  three_clicks();
  flip(0, ".wal", "second");
  world.start(0);
  EXPECT_THAT(read("orders", 0), ElementsAre(Pair(0, "order")));
  EXPECT_EQ(produce("orders", 0, "next"), 1);
  world.sim().run_for(2 * kSecond);
  EXPECT_FALSE(world.leader("clicks", 0));
  const Finding& finding = world.broker(0).shard(0).findings().all().at(
      {FindingKind::kLostOffsets, world.node_id(0), world.group("clicks", 0)});
  EXPECT_THAT(finding.text, HasSubstr("offset 1 is lost"));
  EXPECT_THAT(finding.advice, HasSubstr("`kontiki recover --data /data --yes`"));

  const Uuid cluster_id = world.broker(0).shard(0).cluster().cluster_id();
  EXPECT_TRUE(world.stop(0));
  const Plan plan = recover({0}, false);
  EXPECT_EQ(plan.forced.size(), 1U);
  EXPECT_EQ(plan.metadata.cluster_id(), cluster_id);
  EXPECT_EQ(produce("clicks", 0, "fourth"), 3);
  EXPECT_THAT(read("clicks", 0), ElementsAre(Pair(0, "first"), Pair(2, "third"), Pair(3, "fourth")));
  EXPECT_EQ(read("orders", 0).size(), 2U);
}

TEST_F(SingleBroker, TheOffsetOfALostLastMessageIsNotGivenAgain) {
  three_clicks();
  flip(0, ".wal", "third");
  recover({0}, false);
  EXPECT_EQ(produce("clicks", 0, "fourth"), 3);
}

TEST_F(SingleBroker, APlanChangesNothingAndASoundFolderNeedsNone) {
  three_clicks();
  sim::SimDisk& disk = world.node(0).disk();
  EXPECT_TRUE(prepare(disk, folders, {})->plan.is_empty());
  flip(0, ".wal", "second");
  const sim::DiskCopy before = sim::copy_of(disk);
  EXPECT_FALSE(prepare(disk, folders, {})->plan.is_empty());
  EXPECT_TRUE(sim::copy_of(disk) == before);
}

TEST_F(SingleBroker, ADamagedSegmentLosesOneMessageAndIsKept) {
  for (const char* value : {"first", "second", "third"}) produce("clicks", 0, value);
  fill_segments("clicks");
  EXPECT_TRUE(world.stop(0));
  flip(0, ".seg", "second");
  recover({0}, false);
  const Messages got = read("clicks", 0);
  ASSERT_EQ(got.size(), 102U);
  EXPECT_THAT(got[1], Pair(2, "third"));
  EXPECT_EQ(produce("clicks", 0, "next"), 103);
  world.sim().run_for(5 * kSecond);
  const auto files = world.node(0).disk().files();
  EXPECT_TRUE(std::ranges::any_of(files, [&](const std::string& path) {
    return path.contains("/recovered/") && path.ends_with(".seg") &&
           world.node(0).disk().contents(path)->text().contains("recond");
  }));
}

TEST_F(SingleBroker, ALogThatAStartHasSetAsideComesBackWithItsTail) {
  fill_segments("clicks");
  const std::string folder = "/data/shard-0/groups/" + std::to_string(world.group("clicks", 0).value);
  produce("clicks", 0, "last");
  EXPECT_TRUE(world.stop(0));
  ASSERT_TRUE(world.node(0).disk().truncate_file(folder + "/00000000000000000001.seg", 50'000));
  world.start(0);
  world.sim().run_for(3 * kSecond);
  EXPECT_TRUE(world.stop(0));
  recover({0}, false);
  const Messages got = read("clicks", 0);
  ASSERT_GT(got.size(), 12U);
  EXPECT_EQ(got.front().first, 0);
  EXPECT_THAT(got.back(), Pair(100, "last"));
  EXPECT_EQ(produce("clicks", 0, "next"), 101);
}

// The ids of later logs follow from the lost command. A topic must never get the messages of another one.
TEST_F(SingleBroker, TopicsBehindALostCreationKeepTheirOwnMessages) {
  world.create_topic("vanishing", 2, 1);
  world.create_topic("later", 1, 1);
  produce("vanishing", 0, "orphan");
  produce("later", 0, "own");
  EXPECT_TRUE(world.stop(0));
  flip(0, ".wal", "vanishing");
  const Plan plan = recover({0}, false);
  EXPECT_EQ(plan.orphans.size(), 1U) << "the empty partition";
  ASSERT_EQ(plan.adopted.size(), 1U);
  const std::string name = plan.forced.at(*plan.adopted.begin()).name.topic;
  EXPECT_THAT(read(name, 0), ElementsAre(Pair(0, "orphan")));
  EXPECT_EQ(plan.metadata.topic(name)->configs.at("retention.ms"), "-1");
  EXPECT_THAT(read("later", 0), ElementsAre(Pair(0, "own")));
  world.create_topic("fresh", 1, 1);
  EXPECT_TRUE(read("fresh", 0).empty());
  const auto files = world.node(0).disk().files();
  EXPECT_TRUE(std::ranges::any_of(files, [&](const std::string& path) {
    return path.contains("/recovered/") && path.ends_with("remains.wal") &&
           world.node(0).disk().contents(path)->text().contains("orphan");
  }));
}

TEST_F(SingleBroker, WithoutAnyTraceOfItsMetadataItFoundsNoClusterAndDeletesNothing) {
  fill_segments("clicks");
  const std::string segment =
      "/data/shard-0/groups/" + std::to_string(world.group("clicks", 0).value) + "/00000000000000000001.seg";
  EXPECT_TRUE(world.stop(0));
  sim::SimDisk& disk = world.node(0).disk();
  for (const std::string& path : disk.files())
    if (path.ends_with(".wal")) (void)disk.remove(path);
  (void)disk.remove_all("/data/shard-0/groups/0");
  world.start(0);
  EXPECT_THROW(world.sim().run_for(5 * kSecond), sim::ProcessExit);
  world.crash(0);
  EXPECT_TRUE(disk.exists(segment));
  const Plan plan = recover({0}, false);
  ASSERT_EQ(plan.adopted.size(), 1U);
  const std::string name = plan.forced.at(*plan.adopted.begin()).name.topic;
  EXPECT_GT(read(name, 0).size(), 50U);
  EXPECT_GT(produce(name, 0, "next"), kSkippedOffsets);
}

TEST_F(SingleBroker, APowerLossAtAnyStepIsMendedByTheNextRun) {
  produce("orders", 0, "damaged order");
  fill_segments("orders");
  three_clicks();
  flip(0, ".seg", "damaged order");
  flip(0, ".wal", "second");
  sim::SimDisk& disk = world.node(0).disk();
  const sim::DiskCopy damaged = sim::copy_of(disk);
  const Case alone{.skipped_offsets = kSkippedOffsets};
  const auto whole = disk.clone(1);
  carry_out_on(*whole, alone);
  const auto expected = report(*whole, folders);
  for (const sim::DiskOp op : {sim::DiskOp::kSync, sim::DiskOp::kSyncDir, sim::DiskOp::kRename})
    for (std::uint64_t nth = 1, is_done = 0; is_done == 0 && !HasFailure(); ++nth) {
      disk.wipe();
      sim::put_back(disk, damaged);
      disk.fail_nth(op, nth, env::DiskError::kIo);
      try {
        is_done = carry_out(disk, folders, *prepare(disk, folders, alone)).has_value() ? 1 : 0;
      } catch (const sim::ProcessExit&) {
        disk.crash_process();
      }
      disk.clear_faults();
      if (nth % 4 != 0) disk.power_loss();
      carry_out_on(disk, alone);
      disk.power_loss();
      EXPECT_TRUE(report(disk, folders).value_or(std::vector<Report>()) == *expected) << "step " << nth;
    }
  world.start(0);
  EXPECT_EQ(read("orders", 0).size(), 101U);
  EXPECT_EQ(read("clicks", 0).size(), 2U);
}

}  // namespace
}  // namespace kontiki::recovery
