// The leader's rule for the jobs that may wait in a worker.

#include "world.h"

#include <fmt/format.h>

namespace kontiki::share {
namespace {

class PrefetchRule : public testing::Test {
 protected:
  PrefetchRule() {
    world.end = Offset(30);
    world.begin("g", Offset(0));
    world.commit();
  }
  // These jobs are ready again, and have had so many tries.
  void set_tried(std::int64_t first, std::int64_t last, std::int16_t tries) {
    world.propose({.group = "g",
                   .start = {},
                   .lock = {},
                   .parts = {{Offset(first), Offset(last), State::kAvailable, tries}}});
  }
  // The ranges with their tries, and "|" if no prefetched job may follow.
  std::string would_take(std::int64_t slots, std::int64_t prefetch, Offset with_few_tries = kOffsetMax) {
    Acquisition acquisition(world.leader.live(), "g", {"m", 1000}, world.settings, slots, world.log_start,
                            {.prefetch = prefetch});
    acquisition.end_prefetch_at(with_few_tries);
    while (const auto at = acquisition.next(world.end)) acquisition.take(Offset(at->value / 10 * 10 + 9));
    std::string text;
    for (const Part& part : acquisition.acquired())
      text += fmt::format("{}-{}:{} ", part.first.value, part.last.value, part.deliveries);
    return text + (acquisition.ends_prefetch() ? "|" : "");
  }

  World world;
};

TEST_F(PrefetchRule, AddsJobsInTheirFirstTry) {
  EXPECT_EQ(would_take(2, 13), "0-14:1 ");
  EXPECT_EQ(would_take(0, 4), "0-3:1 ");
  set_tried(2, 3, 0);  // they were given back
  EXPECT_EQ(would_take(0, 6), "0-5:1 ");
}

TEST_F(PrefetchRule, StopsAtARetryAndNeverPassesIt) {
  set_tried(4, 5, 1);
  EXPECT_EQ(would_take(1, 20), "0-3:1 |");
  EXPECT_EQ(would_take(5, 20), "0-3:1 4-4:2 |");
  EXPECT_EQ(would_take(6, 2), "0-3:1 4-5:2 6-7:1 ");
  set_tried(0, 0, 1);
  EXPECT_EQ(would_take(0, 20), "|");
}

TEST_F(PrefetchRule, StopsAtAJobWithFewOwnTriesAndNeverPassesIt) {
  EXPECT_EQ(would_take(1, 20, Offset(4)), "0-3:1 |");
  EXPECT_EQ(would_take(6, 20, Offset(4)), "0-5:1 |");
  EXPECT_EQ(would_take(1, 3, Offset(4)), "0-3:1 ");
  EXPECT_EQ(would_take(0, 20, Offset(0)), "|");
  set_tried(2, 5, 0);  // they were given back
  EXPECT_EQ(would_take(0, 20, Offset(4)), "0-3:1 |");
}

TEST_F(PrefetchRule, AddsNothingToASuspectOrBehindOne) {
  set_tried(1, 1, 4);
  EXPECT_EQ(would_take(3, 20), "0-0:1 2-3:1 |") << "only the slots pass it";
  set_tried(0, 0, 4);
  EXPECT_EQ(would_take(3, 20), "0-0:5 |");
}

TEST_F(PrefetchRule, KeepsTheLimitOfLocks) {
  world.settings.partition_max_record_locks = 7;
  EXPECT_EQ(would_take(2, 20), "0-6:1 ");
}

TEST(AllowsPrefetch, NeedsThreeTriesAndNoLimit) {
  EXPECT_TRUE(allows_prefetch(3, {.has_priorities = true}));
  EXPECT_TRUE(allows_prefetch(-1, {}));
  EXPECT_FALSE(allows_prefetch(2, {}));
  EXPECT_FALSE(allows_prefetch(1, {}));
  for (const JobLimits& limits :
       {JobLimits{.rate = {100}}, JobLimits{.concurrency = 100}, JobLimits{.key_rate = {100}},
        JobLimits{.key_concurrency = 100}, JobLimits{.is_fair = true}})
    EXPECT_FALSE(allows_prefetch(5, limits));
}

}  // namespace
}  // namespace kontiki::share
