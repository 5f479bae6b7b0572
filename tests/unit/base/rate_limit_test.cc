#include "base/rate_limit.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace kontiki {
namespace {

int allowed_of_ten(RateLimit& limit, std::int64_t now_us) {
  int allowed = 0;
  for (int i = 0; i < 10; ++i) allowed += limit.allows(now_us) ? 1 : 0;
  return allowed;
}

TEST(RateLimit, ABurstIsFollowedByOneInEachInterval) {
  RateLimit limit(100, 3);
  EXPECT_EQ(allowed_of_ten(limit, 0), 3);
  EXPECT_EQ(allowed_of_ten(limit, 99), 0);
  EXPECT_EQ(allowed_of_ten(limit, 100), 1);
  EXPECT_EQ(allowed_of_ten(limit, 10'000), 3);
}

}  // namespace
}  // namespace kontiki
