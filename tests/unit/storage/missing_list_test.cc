// A kept file outlives the loss of its list, and still goes when nothing needs it.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

class MissingList : public testing::Test {
 protected:
  MissingList() {
    world.options.wal_file_bytes = 64u << 10;
    world.options.wal_bytes_max = 128u << 10;
    Store& store = world.open();
    for (const std::uint64_t log : {1, 2, 3}) store.create(LogId(log));
    for (std::uint64_t index = 1; index <= 20; ++index)
      for (const std::uint64_t log : {1, 2, 3}) {
        store.append(LogId(log), std::vector{data_entry(index, 1, static_cast<std::int64_t>(index) - 1,
                                                        filler(10'000, index))});
        world.flush();
        store.set_committed(LogId(log), Index(index));
      }
    world.settle();
  }
  void remove(std::initializer_list<std::uint64_t> logs) {
    for (const std::uint64_t log : logs) world.store().remove(LogId(log));
    world.flush();
    world.store().upkeep();
    world.settle();
  }
  void restart_without_list() {
    ASSERT_TRUE(world.disk().remove(stem + ".list"));
    world.restart_process();
    ASSERT_TRUE(world.disk().exists(stem + ".kept"));
    EXPECT_EQ(all_entries(world.store(), LogId(3)).size(), 20u);
  }

  World world;
  const std::string stem = std::string(World::kDir) + "/wal/00000000000000000001";
};

TEST_F(MissingList, IsMadeAnew) {
  restart_without_list();
  remove({1, 2, 3});
  EXPECT_FALSE(world.disk().exists(stem + ".kept"));
}

TEST_F(MissingList, AFileWithHolesStays) {
  remove({1, 2});
  restart_without_list();
}

}  // namespace
}  // namespace kontiki::storage
