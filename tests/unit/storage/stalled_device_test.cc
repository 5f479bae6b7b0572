// Linux lets a write that makes a file longer wait for the file's direct writes. The shard must not wait so.
#include "unit/storage/world.h"

#include <gtest/gtest.h>

namespace kontiki::storage {
namespace {

class StalledDevice : public testing::Test {
 protected:
  StalledDevice() {
    store.create(kLog);
    world.flush();
    world.disk().hold_syncs();
    store.append(kLog, std::vector{data_entry(1, 1, 0, "one")});
    store.flush([this] { used_at_the_end = world.disk().bytes_used(); });
    used = world.disk().bytes_used();
    store.upkeep();
  }

  World world;
  Store& store = world.open();
  std::uint64_t used = 0;
  std::uint64_t used_at_the_end = 0;  // of the flush
};

TEST_F(StalledDevice, TheLogIsLengthenedOnlyBetweenFlushes) {
  EXPECT_EQ(world.disk().bytes_used(), used);
  world.disk().release_syncs();
  world.settle();
  EXPECT_GT(used_at_the_end, used + (64U << 10))
      << "a log that is flushed all the time would never be lengthened";
  EXPECT_GT(world.disk().bytes_used(), used + (2U << 20));
}

TEST_F(StalledDevice, TheLogOfAClosedStoreIsNotLengthened) {
  store.close();
  used = world.disk().bytes_used();
  world.disk().release_syncs();
  world.settle();
  EXPECT_EQ(world.disk().bytes_used(), used);
}

}  // namespace
}  // namespace kontiki::storage
