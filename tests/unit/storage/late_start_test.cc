// A log never comes back without needed entries at its beginning, unless it reports damage.
#include "sim/file_harm.h"
#include "storage/repair/segment_repair.h"
#include "unit/storage/held.h"

namespace kontiki::storage {
namespace {

class LateStarts : public HeldTest {
 protected:
  LateStarts() {
    store().write_notes();
    store().mark_flushes();
    fill(300);
    store().complete_segment(kLog);
    world.settle();
    need_every(10, 300);
  }
  // The write-ahead log loses all that follows.
  void begin_hole() {
    world.options.wal_bytes_max = 16U << 20;
    world.restart_process();
    older = sim::copy_of(world.disk());
  }
  void end_hole() {
    world.flush();
    world.stop();
    for (const std::string& path : files(".wal"))
      sim::harm_file(world.disk(), path, sim::Harm::kOlderSelf, older);
    world.open();
    ASSERT_TRUE(world.found(kLog.value)->hard_state.doubt.open);
  }

  sim::DiskCopy older;
};

TEST_F(LateStarts, OneHoleCoversAMoveAwayAndBack) {
  begin_hole();
  store().remove(kLog);
  world.flush();
  store().create(kLog);
  fill(2);
  end_hole();
  EXPECT_EQ(store().start(kLog).index, Index(0));
  EXPECT_TRUE(world.found(kLog.value)->damage);
}

TEST_F(LateStarts, OneHoleCoversARefillOfSeveralSegments) {
  upkeep(4);
  ASSERT_FALSE(files(".held").empty());
  begin_hole();
  store().discard(kLog, {.term = Term(1), .doubt = {.token = 1, .open = true}});
  fill(400);
  store().complete_segment(kLog);
  end_hole();
  EXPECT_EQ(world.found(kLog.value)->damage, std::nullopt);
  EXPECT_EQ(all_entries(store(), kLog).size(), 400U);
}

TEST_F(LateStarts, AMissingSegmentIsNotTakenForRemovedByRetention) {
  begin_hole();
  fill(1);
  ASSERT_TRUE(world.disk().remove(files(".seg").front()));
  end_hole();
  EXPECT_EQ(store().start(kLog).index, Index(0));
  store().segment_repair().survey_now(kLog);
  EXPECT_TRUE(store().segment_repair().damage_of(kLog));
}

// The rows of held segments for the table in tests/unit/broker/harmed_files_test.cc. They are never written again, so
// a kill and a clean stop leave the same files.
TEST_F(LateStarts, AHarmedHeldSegmentIsReportedAndItsIndexIsRebuilt) {
  upkeep(4);
  world.stop();
  const sim::DiskCopy whole = sim::copy_of(world.disk());
  for (const std::string& path : {files(".held").at(0), files(".hidx").at(0)})
    for (const sim::Harm harm : sim::kHarms) {
      SCOPED_TRACE(path + " is " + name_of(harm));
      sim::put_back(world.disk(), whole);
      sim::harm_file(world.disk(), path, harm, {});
      world.open();
      bool is_reported = world.found(kLog.value)->damage.has_value();
      for (Offset at{0}; !is_reported && at < store().start(kLog).next_offset;) {
        const auto read = store().read_held_records(kLog, at, 3000);
        is_reported = !read && read.error().is_damage();
        if (!is_reported) at = read.value().end;
      }
      EXPECT_EQ(is_reported, path.ends_with(".held"));
      if (!is_reported) expect_all_needed(store());
      world.stop();
    }
}

}  // namespace
}  // namespace kontiki::storage
