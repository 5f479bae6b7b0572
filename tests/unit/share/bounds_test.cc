// A partition keeps limits::kShareRangesMax ranges of offsets at most. When it has them, nothing new is
// acquired there, and all the rest goes on.
#include "base/limits.h"
#include "unit/share/world.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

constexpr std::int64_t kRecords = 1'000'000;

// Accepts every other one of what it gets.
bool work(World& world, const std::string& member) {
  const std::vector<Part> acquired = world.acquire("g", member, 1000);
  std::vector<Acknowledgement> all;
  for (const Part& part : acquired)
    for (Offset at = part.first; at <= part.last; at = at + 2) all.push_back({at, at, {1}});
  EXPECT_FALSE(world.acknowledge("g", member, all));
  world.commit();
  return !acquired.empty();
}

TEST(ShareBoundsTest, AtTheBoundNothingNewIsAcquiredAndAllElseGoesOn) {
  World world;
  world.settings.partition_max_record_locks = kRecords;
  world.batch = 1000;
  world.end = Offset(kRecords);
  world.begin("g", Offset(0));
  while (work(world, "a")) {
  }
  EXPECT_LE(world.replicated.ranges(), limits::kShareLocksMax * 2 + 2000);
  EXPECT_GE(world.replicated.find("g")->acquired_records(), 120'000);
  EXPECT_LE(state_of(world.replicated).size(), 4u << 20);
  Acquisition refused(world.leader.live(), "g", {"b", 1}, world.settings, 10, Offset(0));
  EXPECT_FALSE(refused.next(world.end));
  EXPECT_TRUE(refused.is_out_of_room());

  world.give_up("g", "a");
  world.commit();
  while (world.replicated.find("g")->start() < world.end) {
    const std::vector<Part> acquired = world.acquire("g", "b", 1000);
    ASSERT_FALSE(acquired.empty());
    for (const Part& part : acquired)
      ASSERT_FALSE(world.acknowledge("g", "b", {{part.first, part.last, {1}}}));
    world.commit();
  }
  EXPECT_EQ(world.replicated.ranges(), 1u);
}

TEST(ShareBoundsTest, GroupsCountAsWell) {
  Groups groups;
  const std::string name(1000, 'g');
  groups.apply({.group = name, .kind = Change::Kind::kBegin, .start = Offset(5), .lock = {}, .parts = {}});
  EXPECT_EQ(groups.ranges(), 32u);
  groups.apply({.group = name, .kind = Change::Kind::kBegin, .start = Offset(7), .lock = {}, .parts = {}});
  EXPECT_EQ(groups.ranges(), 32u);
  EXPECT_EQ(groups.find(name)->start(), Offset(7));
  groups.apply({.group = name, .kind = Change::Kind::kForget, .start = {}, .lock = {}, .parts = {}});
  EXPECT_EQ(groups.ranges(), 0u);
  EXPECT_TRUE(groups.is_empty());
}

}  // namespace
}  // namespace kontiki::share
