// The flush mark shows that the write-ahead log has lost its end, and never takes a torn write for such a loss.
#include "storage/wal/flush_mark.h"

#include "sim/file_harm.h"
#include "storage/repair/salvage.h"
#include "unit/storage/held.h"

#include <gmock/gmock.h>

namespace kontiki::storage {
namespace {

class FlushMarks : public HeldTest {
 protected:
  FlushMarks() {
    store().write_notes();
    store().mark_flushes();
    fill(10);
  }
  std::string newest() { return files(".wal").back(); }
  void cut_newest() { sim::harm_file(world.disk(), newest(), sim::Harm::kCut, {}); }
  bool starts_in_doubt() {
    world.open();
    return world.found(kLog.value)->hard_state.doubt.open;
  }

  const std::string mark = "data/flushed-shard-0";
};

TEST_F(FlushMarks, ShowTheLossOfTheVeryLastFlushBeforeAKill) {
  const sim::DiskCopy older = sim::copy_of(world.disk());
  store().set_hard_state(kLog, {Term(2), NodeId(1)});
  world.flush();
  world.stop();
  sim::harm_file(world.disk(), newest(), sim::Harm::kOlderSelf, older);
  EXPECT_TRUE(starts_in_doubt());
  EXPECT_THAT(store().set_aside().value_or(""), testing::HasSubstr("has lost its end"));
  EXPECT_EQ(world.found(kLog.value)->loss, "offsets from 10 on may be lost");
}

TEST_F(FlushMarks, AreDurableAfterACleanStop) {
  store().close();
  world.stop();
  sim::harm_file(world.disk(), newest(), sim::Harm::kCut, {}, 90);
  for (std::uint64_t loss = 1; loss <= 20; ++loss)
    EXPECT_TRUE(AfterPowerLoss(world, loss).opened.value()->set_aside()) << loss;
}

TEST_F(FlushMarks, CostNoSync) {
  const auto before = world.disk().counters();
  fill(5);
  EXPECT_EQ(world.disk().counters().syncs, before.syncs + 5);
  EXPECT_EQ(world.disk().counters().dir_syncs, before.dir_syncs);
}

TEST_F(FlushMarks, RaiseNoAlarmAfterAPowerLossDuringAFlush) {
  store().append(kLog, std::vector{job(11)});
  store().flush([] {});
  for (std::uint64_t loss = 1; loss <= 60; ++loss)
    EXPECT_EQ(AfterPowerLoss(world, loss).opened.value()->set_aside(), std::nullopt);
}

TEST_F(FlushMarks, RaiseNoAlarmForALostSeal) {
  const sim::DiskCopy unsealed = sim::copy_of(world.disk());
  store().close();
  world.restart_process().close();
  world.stop();
  sim::harm_file(world.disk(), newest(), sim::Harm::kOlderSelf, unsealed);
  EXPECT_FALSE(starts_in_doubt());
}

TEST_F(FlushMarks, SayNothingOfAnotherStore) {
  world.stop();
  ASSERT_TRUE(world.disk().remove_all(World::kDir));
  world.options.seed = 2;
  EXPECT_EQ(world.open().set_aside(), std::nullopt);
}

TEST_F(FlushMarks, AreWrittenAnewByAStart) {
  world.stop();
  ASSERT_TRUE(world.disk().make_unreadable(mark, 0, 4096));
  EXPECT_FALSE(starts_in_doubt());
  world.stop();
  cut_newest();
  EXPECT_TRUE(starts_in_doubt());
}

TEST_F(FlushMarks, WaitForRoomWithoutHoldingUpAFlush) {
  world.disk().fail_nth(sim::DiskOp::kWrite, 1, env::DiskError::kNoSpace, mark);
  fill(2);
  world.stop();
  cut_newest();
  EXPECT_TRUE(starts_in_doubt());
}

TEST_F(FlushMarks, CoverTheFileThatARecoveryHasWritten) {
  world.stop();
  FileSwap swap(world.disk(), "data/staging", "data/aside");
  restate_store(world.disk(), World::kDir, survey_store(world.disk(), World::kDir, 1).value(), swap);
  ASSERT_TRUE(swap.commit());
  EXPECT_EQ(AfterPowerLoss(world, 1).opened.value()->set_aside(), std::nullopt);
  cut_newest();
  EXPECT_TRUE(world.open().set_aside());
}

using NotesOfASalvage = HeldTest;

// A replica would take the leader that replaces this entry for one that has lost it.
TEST_F(NotesOfASalvage, CallNoEntryCommittedForWantOfANote) {
  store().append(kLog, std::vector{job(1)});
  store().write_notes();
  world.flush();
  store().set_hard_state(kLog, {Term(2), NodeId(1)});
  world.flush();
  world.stop();
  ASSERT_TRUE(world.disk().flip_bit(std::string(World::kDir) + "/store", 20, 0));
  EXPECT_EQ(world.open().noted_commit(kLog), Index(0));
}

}  // namespace
}  // namespace kontiki::storage
