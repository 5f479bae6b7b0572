// A key's order is the same after a restore and a promotion. KONTIKI_ORDER_SEEDS=N runs more seeds.
#include "sim/mirroring/order_run.h"

#include <gtest/gtest.h>

#include <cstdlib>

namespace kontiki::sim {
namespace {

TEST(OrderAcrossClusters, SurvivesARestoreAndAPromotion) {
  const char* wanted = std::getenv("KONTIKI_ORDER_SEEDS");
  const std::uint64_t seeds = wanted == nullptr ? 2 : std::stoull(wanted);
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) EXPECT_EQ(run_order_seed(seed), "") << "seed " << seed;
}

}  // namespace
}  // namespace kontiki::sim
