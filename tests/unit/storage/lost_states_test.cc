// The write-ahead log loses the newest states of a log whose segments are gone. The log must not begin behind needed
// entries that it lacks.
#include "storage/wal/wal_format.h"
#include "unit/storage/held.h"

#include <map>
#include <string>

namespace kontiki::storage {
namespace {

class LostStates : public HeldTest {
 protected:
  // The segments have all entries afterwards.
  void fill_segments() {
    store().write_notes();
    store().create(kOther);
    fill(300);
    fill(400, kOther);
    store().upkeep();
    world.settle();
  }
  // Only the write-ahead log has the new entries.
  void refill() {
    store().discard(kLog, {.term = Term(1), .doubt = {.token = 1, .open = true}});
    fill(2);
    store().set_hard_state(kLog, {.term = Term(1), .doubt = {.token = 1, .open = false}});
    world.flush();
  }
  std::map<std::string, Slice> wal_files() {
    std::map<std::string, Slice> contents;
    for (const std::string& path : files(".wal")) contents.emplace(path, *world.disk().contents(path));
    return contents;
  }
  // Each byte that was written since `before` is damaged.
  void lose_since(const std::map<std::string, Slice>& before) {
    const auto after = wal_files();
    store().set_hard_state(kOther, {Term(9), NodeId(1)});
    world.flush();
    store().close();
    world.stop();
    for (const auto& [path, now] : after) {
      const std::string_view old = before.contains(path) ? before.at(path).text() : "";
      for (std::size_t at = kWalFileHeaderBytes; at < now.size(); ++at)
        if (at >= old.size() || old[at] != now.text()[at]) world.disk().flip_bit(path, at, 0);
    }
    world.open();
  }

  static constexpr LogId kOther{8};
  const std::string aside = std::string(World::kDir) + "/damaged/7";
  const std::string mark = aside + ".refilled";
};

TEST_F(LostStates, ALogThatWasSetAsideDoesNotBeginBehindItsSegments) {
  fill_segments();
  const auto before = wal_files();
  store().discard(kLog, {.term = Term(1), .doubt = {.token = 1, .open = true}});
  world.flush();
  lose_since(before);
  EXPECT_EQ(world.found(kLog.value)->start.index, Index(0));
  EXPECT_NE(world.found(kLog.value)->damage, std::nullopt);
}

TEST_F(LostStates, ARefilledLogDoesNotBeginBehindItsFormerSegments) {
  fill_segments();
  const auto before = wal_files();
  refill();
  ASSERT_FALSE(world.disk().list(aside).has_value());
  lose_since(before);
  EXPECT_EQ(world.found(kLog.value)->start.index, Index(0));
  EXPECT_NE(world.found(kLog.value)->damage, std::nullopt);
}

TEST_F(LostStates, TheMarkOfARefillLastsAsLongAsItsLog) {
  fill_segments();
  refill();
  world.restart_machine();
  EXPECT_TRUE(world.disk().list(mark).has_value());
  store().remove(kLog);
  world.flush();
  world.restart_machine();
  EXPECT_FALSE(world.disk().list(mark).has_value());
}

TEST_F(LostStates, TheFilesOfARefilledLogStayWhileTheMarkFindsNoRoom) {
  fill_segments();
  world.disk().fail_nth(sim::DiskOp::kMakeDirs, 1, env::DiskError::kNoSpace, mark);
  refill();
  EXPECT_TRUE(world.disk().list(aside).has_value());
  EXPECT_FALSE(world.disk().list(mark).has_value());
  world.restart_machine();
  EXPECT_FALSE(world.disk().list(aside).has_value());
  EXPECT_TRUE(world.disk().list(mark).has_value());
}

TEST_F(LostStates, AStartMarksARefillThatACrashHasLeftUnmarked) {
  fill_segments();
  ASSERT_TRUE(world.disk().make_dirs(aside).has_value());
  world.restart_machine();
  EXPECT_FALSE(world.disk().list(aside).has_value());
  EXPECT_TRUE(world.disk().list(mark).has_value());
}

TEST_F(LostStates, ALogDoesNotBeginWithinAJoinedHeldSegment) {
  fill_segments();
  const auto before = wal_files();
  need_every(50, 400);
  store().begin_fetch(kLog, Index(400));
  store().add_fetched(kLog, {.after = Index(300), .reached = Index(400), .entries = {job(351)}}, true,
                      [](const Result<void, Error>& added) { EXPECT_TRUE(added.has_value()); });
  world.settle();
  store().reset(kLog, {Index(400), Term(1), Offset(400)}, true);
  world.flush();
  upkeep(5);
  ASSERT_EQ(files(".held").size(), 1U);
  lose_since(before);
  EXPECT_EQ(world.found(kLog.value)->start.index, Index(351));
  filter->needed.erase(300);
  expect_all_needed(store());
}

}  // namespace
}  // namespace kontiki::storage
