#include "raft/durability.h"

#include <gtest/gtest.h>

namespace kontiki::raft {
namespace {

TEST(DurabilityOfSteps, OneAcknowledgementCoversItsStepsAndNoOthers) {
  Durability durability(Index{1});
  durability.wrote(3, false, Index{2});
  durability.wrote(5, false, Index{3});
  durability.wrote(8, false, Index{4});
  durability.wrote(9, false, Index{5});
  EXPECT_TRUE(durability.done(8, 4));
  EXPECT_EQ(durability.persisted(), Index{1});
  EXPECT_FALSE(durability.done(8, 4));
  EXPECT_TRUE(durability.done(3));
  EXPECT_EQ(durability.persisted(), Index{4});
  EXPECT_TRUE(durability.pending());
}

}  // namespace
}  // namespace kontiki::raft
