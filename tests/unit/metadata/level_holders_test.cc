// People are told which brokers hold the feature level back.
#include "metadata/levels.h"

#include <gtest/gtest.h>

#include <vector>

namespace kontiki::metadata {
namespace {

TEST(LevelHolders, HoldersAreNamedWithTheirReason) {
  const std::vector<LevelHolder> holders{{NodeId(2), 1}, {NodeId(3), std::nullopt}};
  EXPECT_EQ(describe_holders(holders), "broker 2 offers only level 1, broker 3 does not answer");
}

}  // namespace
}  // namespace kontiki::metadata
