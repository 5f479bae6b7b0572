// The waits between the deliveries of a record.
#include "share/backoff.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <limits>
#include <vector>

namespace kontiki::share {
namespace {

using testing::ElementsAre;

std::vector<std::int32_t> waits_of_queue(std::int32_t tries, std::int16_t count,
                                         std::int32_t first_ms = 1000) {
  const Settings settings{.delivery_count_limit = tries,
                          .backoff_ms = first_ms,
                          .backoff_max_ms = 300'000,
                          .backoff_doubles = true,
                          .backoff_reaches_max = true};
  std::vector<std::int32_t> waits;
  for (std::int16_t deliveries = 1; deliveries <= count; ++deliveries)
    waits.push_back(backoff_ms_after(deliveries, settings));
  return waits;
}

TEST(Backoff, TheWaitBeforeTheLastTryIsTheLongest) {
  EXPECT_THAT(waits_of_queue(5, 4), ElementsAre(1000, 6694, 44'814, 300'000));
  EXPECT_THAT(waits_of_queue(3, 2), ElementsAre(1000, 300'000));
  EXPECT_THAT(waits_of_queue(2, 1), ElementsAre(1000));
}

TEST(Backoff, WithManyTriesTheWaitDoubles) {
  for (const std::int32_t tries : {1000, std::numeric_limits<std::int32_t>::max(), -1}) {
    EXPECT_THAT(waits_of_queue(tries, 3), ElementsAre(1000, 2000, 4000));
    EXPECT_EQ(waits_of_queue(tries, 999).back(), 300'000);
  }
}

TEST(Backoff, NoWaitAndAFixedWaitDoNotGrow) {
  EXPECT_THAT(waits_of_queue(5, 4, 0), testing::Each(0));
  EXPECT_THAT(waits_of_queue(5, 4, 300'000), testing::Each(300'000));
}

}  // namespace
}  // namespace kontiki::share
