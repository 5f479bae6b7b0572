// Which records that wait for a dead letter are delivered again after a change of the rules.

#include "world.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace kontiki::share {
namespace {

TEST(ReprieveTest, OnlyAJobThatHasTriesAgainAndNoPlaceForItsLetterComesBack) {
  struct Row {
    AcknowledgeType verdict;
    bool has_dead_letters;
    std::int32_t tries;
    bool comes_back;
  };
  for (const Row& row :
       {Row{AcknowledgeType::kRelease, false, 2, true}, Row{AcknowledgeType::kRelease, false, 1, false},
        Row{AcknowledgeType::kRelease, true, 2, false}, Row{AcknowledgeType::kReject, false, 2, false}}) {
    World world;
    world.settings.delivery_count_limit = 1;
    world.settings.has_dead_letters = true;
    world.end = Offset(1);
    world.begin("g", Offset(0));
    ASSERT_EQ(world.acquire("g", "m", 1).size(), 1U);
    ASSERT_FALSE(
        world.acknowledge("g", "m", {{Offset(0), Offset(0), {static_cast<std::int8_t>(row.verdict)}}}));

    world.settings.delivery_count_limit = row.tries;
    world.settings.has_dead_letters = row.has_dead_letters;
    world.propose({.group = "g",
                   .start = {},
                   .lock = {},
                   .parts = reprieve(*world.leader.live().find("g"), world.settings)});
    world.commit();
    EXPECT_EQ(world.replicated.archiving_records(), row.comes_back ? 0 : 1);
    const std::vector<Part> again = world.acquire("g", "m", 1);
    ASSERT_EQ(again.size(), row.comes_back ? 1U : 0U);
    for (const Part& part : again) EXPECT_EQ(part.deliveries, 2);
  }
}

}  // namespace
}  // namespace kontiki::share
