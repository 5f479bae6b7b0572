// The unfinished records of one share group leave room for the other groups of the partition.
#include "unit/share/world.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

// Accepts every second record that it gets. False: it got none.
bool accept_every_second(World& world, const std::string& group) {
  const std::vector<Part> acquired = world.acquire(group, "m", 1000);
  std::vector<Acknowledgement> all;
  for (const Part& part : acquired)
    for (Offset at = part.first; at <= part.last; at = at + 2) all.push_back({at, at, {1}});
  EXPECT_FALSE(world.acknowledge(group, "m", all));
  world.commit();
  return !acquired.empty();
}

TEST(ShareRoomTest, GroupsThatAreFullStopNoOtherGroup) {
  World world;
  world.settings.partition_max_record_locks = 1'000'000;
  world.batch = 1000;
  world.end = Offset(1'000'000);
  // The bound on locks stops a group too, so it takes four to reach the bound on ranges.
  for (const char* group : {"first", "second", "third", "fourth"}) {
    world.begin(group, Offset(0));
    while (accept_every_second(world, group)) {
    }
    EXPECT_GT(world.replicated.find(group)->end(), Offset(10'000)) << group;
    EXPECT_LE(world.replicated.room_of(group), 0) << group;
  }
  EXPECT_GT(world.replicated.room_of("fifth"), 1000);
}

}  // namespace
}  // namespace kontiki::share
