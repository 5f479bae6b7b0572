// What is done about damage: it is set aside, kept until it is replaced, and the log starts anew.
#include "unit/storage/damage.h"

namespace kontiki::storage {
namespace {

class SetAside : public DamageTest {};

// Until the others have replaced it, what is damaged is all that there is of it here.
TEST_F(SetAside, WhatIsSetAsideStaysUntilItIsReplaced) {
  world.options.wal_file_bytes = 1 << 20;
  world.options.wal_bytes_max = 1 << 20;
  world.open().create(kLog);
  fill(30);
  stop_sealed();
  world.disk().flip_bit(wal_path("1"), 125, 1);
  world.open();
  const std::string aside = std::string(World::kDir) + ".damaged/" + world.store().id().text() +
                            wal_path("1").substr(wal_path("1").find('/'));
  EXPECT_TRUE(world.store().set_aside());
  EXPECT_TRUE(world.disk().contents(aside));
  const Uuid second = world.store().id();
  world.restart_machine();
  EXPECT_TRUE(world.store().set_aside());
  EXPECT_EQ(world.store().id(), second);
  // It is damaged again before the repair was done.
  world.stop();
  world.disk().flip_bit(wal_path("2"), 80, 1);
  world.open();
  EXPECT_TRUE(world.disk().contents(aside)->size() > 1000);
  EXPECT_NE(world.store().id(), second);
  world.store().drop_set_aside();
  EXPECT_FALSE(world.store().set_aside());
  world.restart_process();
  EXPECT_FALSE(world.store().set_aside());
  EXPECT_FALSE(world.disk().contents(aside));
}

TEST_F(SetAside, ADiscardedLogStartsAnewAndIsKeptAsideUntilTheDoubtIsSettled) {
  world.open().create(kLog);
  fill(150);
  int done = 0;
  world.store().save_snapshot(kLog, Index(3), Slice::copy_of("on its way"), [&] { ++done; });
  hard.doubt = {.token = 99, .open = true};
  world.store().discard(kLog, hard);
  EXPECT_EQ(world.store().last(kLog), Index(0));
  EXPECT_EQ(world.store().next_offset(kLog), Offset(0));
  const auto kept = [&] { return world.disk().list(std::string(World::kDir) + "/damaged/7").has_value(); };
  EXPECT_TRUE(kept());
  world.flush();
  world.settle();
  EXPECT_EQ(done, 0) << "the snapshot of what was thrown away was saved";
  EXPECT_FALSE(*world.store().load_snapshot(kLog));

  const auto first = data_entry(1, 9, 0, "sent by the leader");
  world.store().append(kLog, std::span(&first, 1));
  world.flush();
  world.restart_machine();
  ASSERT_NE(world.found(7), nullptr);
  EXPECT_EQ(world.found(7)->hard_state, hard);
  EXPECT_EQ(world.found(7)->last, Index(1));
  EXPECT_FALSE(world.found(7)->damage);
  EXPECT_TRUE(kept());
  hard.doubt.open = false;
  world.store().set_hard_state(kLog, hard);
  EXPECT_TRUE(kept()) << "gone before the end of the doubt is durable";
  world.flush();
  EXPECT_FALSE(kept());
}

// The rest of it would be kept at the next damage, and what is whole by then be removed.
TEST_F(SetAside, WhatIsReplacedGoesAsAWhole) {
  world.open().create(kLog);
  fill(150);
  hard.doubt = {.token = 99, .open = true};
  world.store().discard(kLog, hard);
  world.flush();
  const auto check = [&](const std::string& aside, const std::function<void()>& drop) {
    const auto files = [&aside](sim::SimDisk& disk) {
      return std::ranges::count_if(disk.files(),
                                   [&](const auto& path) { return path.starts_with(aside + "/"); });
    };
    const auto all = files(world.disk());
    ASSERT_GT(all, 1);
    drop();
    EXPECT_EQ(files(world.disk()), 0);
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
      const auto twin = world.disk().clone(seed);
      twin->power_loss();
      const auto left = files(*twin);
      ASSERT_TRUE(left == 0 || left == all) << left << " of " << all << " files of " << aside;
    }
  };
  check(std::string(World::kDir) + "/damaged/7", [&] {
    hard.doubt.open = false;
    world.store().set_hard_state(kLog, hard);
    world.flush();
  });
  entries.clear();
  fill(30);
  stop_sealed();
  const auto files = world.disk().files();
  const auto log = std::ranges::find_if(files, [](const auto& path) { return path.ends_with(".wal"); });
  ASSERT_TRUE(world.disk().flip_bit(*log, 100, 1));
  world.open();
  ASSERT_TRUE(world.store().set_aside());
  check(std::string(World::kDir) + ".damaged", [&] { world.store().drop_set_aside(); });
}

// The end of the first doubt is not durable yet when the second begins.
TEST_F(SetAside, WhatIsDamagedRightAfterItsRepairIsKept) {
  const auto kept = [&] { return world.disk().list(std::string(World::kDir) + "/damaged/7"); };
  world.open().create(kLog);
  fill(60);
  hard.doubt = {.token = 99, .open = true};
  world.store().discard(kLog, hard);
  world.flush();
  const std::size_t before = kept()->size();
  entries.clear();
  fill(200);
  hard.doubt.open = false;
  world.store().set_hard_state(kLog, hard);
  hard.doubt = {.token = 100, .open = true};
  world.store().discard(kLog, hard);
  const auto after = kept();
  ASSERT_TRUE(after);
  EXPECT_GT(after->size(), before) << "the older copy has less";
  world.flush();
  EXPECT_EQ(kept(), after) << "the end of the first doubt took it away";
}

// It may have been half of a terabyte by now, which takes long to remove.
TEST_F(SetAside, ARepairThatIsDamagedBeforeItIsDoneGoesBesideTheShard) {
  const std::string dir = World::kDir;
  world.open().create(kLog);
  fill(200);
  hard.doubt = {.token = 99, .open = true};
  world.store().discard(kLog, hard);
  world.flush();
  const auto kept = world.disk().list(dir + "/damaged/7");
  ASSERT_TRUE(kept);
  entries.clear();
  fill(60);
  hard.doubt.token = 100;
  world.store().discard(kLog, hard);
  EXPECT_EQ(world.disk().list(dir + "/damaged/7"), kept) << "the older copy holds more";
  EXPECT_EQ(world.disk().list(dir + "/discarded")->size(), 1u) << "the whole folder";
  EXPECT_FALSE(world.disk().list(dir + "/groups/7"));
}

// The files are aside, but the power goes before the log says so: found damaged again, and kept.
TEST_F(SetAside, ADiscardThatIsCutOffIsFoundAgain) {
  world.open().create(kLog);
  fill(150);
  hard.doubt = {.token = 99, .open = true};
  world.store().discard(kLog, hard);
  world.restart_machine();
  ASSERT_NE(world.found(7), nullptr);
  EXPECT_TRUE(world.found(7)->damage);
  EXPECT_TRUE(world.disk().list(std::string(World::kDir) + "/damaged/7").has_value());
  world.store().discard(kLog, hard);
  world.flush();
  world.restart_machine();
  EXPECT_FALSE(world.found(7)->damage);
  EXPECT_EQ(world.found(7)->hard_state, hard);
  EXPECT_GT(world.disk().list(std::string(World::kDir) + "/damaged/7")->size(), 1u);
}

}  // namespace
}  // namespace kontiki::storage
