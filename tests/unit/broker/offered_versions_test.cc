// This release offers what the one before does, so that a client sees no difference between the brokers of an upgrade.
#include "broker/api/brokers/api_versions.h"
#include "metadata/levels.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using OfferedVersions = std::vector<kafka::ApiVersionsResponse::ApiVersion>;
using OfferedFeatures = std::vector<kafka::ApiVersionsResponse::FinalizedFeatureKey>;
using SupportedFeatures = decltype(kafka::ApiVersionsResponse::supported_features);

TEST(OfferedVersions, TheyAreThoseOfTheReleaseBefore) {
  const OfferedVersions released{
      {0, 0, 13}, {1, 4, 18}, {2, 1, 11}, {3, 0, 13}, {8, 1, 10}, {9, 1, 10}, {10, 0, 6}, {11, 0, 9},
      {12, 0, 4}, {13, 0, 5}, {14, 0, 5}, {15, 0, 6}, {16, 0, 5}, {17, 0, 1}, {18, 0, 4}, {19, 2, 7},
      {20, 1, 6}, {21, 0, 2}, {22, 0, 5}, {23, 2, 4}, {24, 0, 3}, {25, 0, 4}, {26, 0, 5}, {27, 1, 1},
      {28, 0, 5}, {29, 1, 3}, {30, 1, 3}, {31, 1, 3}, {32, 0, 4}, {33, 0, 2}, {35, 1, 4}, {36, 0, 2},
      {37, 0, 3}, {42, 0, 2}, {43, 0, 2}, {44, 0, 1}, {45, 0, 1}, {46, 0, 0}, {47, 0, 0}, {48, 0, 1},
      {49, 0, 1}, {50, 0, 0}, {51, 0, 0}, {55, 0, 2}, {60, 0, 2}, {61, 0, 0}, {64, 0, 0}, {65, 0, 0},
      {66, 0, 2}, {68, 0, 1}, {69, 0, 1}, {74, 0, 1}, {75, 0, 0}, {76, 1, 1}, {77, 1, 1}, {78, 1, 2},
      {79, 1, 2}, {90, 0, 1}, {91, 0, 0}, {92, 0, 0}};
  const auto offer = api_versions({"test", "1"}, 3, metadata::kLevelMin);
  EXPECT_EQ(offer.api_keys, released);
  EXPECT_EQ(offer.supported_features, (SupportedFeatures{{"share.version", 1, 2},
                                                         {"group.version", 1, 1},
                                                         {"kontiki.queue.version", 1, 1},
                                                         {"transaction.version", 1, 2}}));
  EXPECT_EQ(offer.finalized_features, (OfferedFeatures{{"share.version", 2, 2},
                                                       {"group.version", 1, 1},
                                                       {"kontiki.queue.version", 1, 1},
                                                       {"transaction.version", 2, 2}}));
  EXPECT_EQ(offer.finalized_features_epoch, metadata::kLevelMin);
}

// Commands and mirrors read the level there.
TEST(OfferedVersions, TheEpochOfTheFeaturesRisesWithTheLevel) {
  World world({.nodes = 3, .seed = 1, .old_brokers = 1, .old_level = metadata::kLevelMin});
  const auto expect_level = [&](std::uint32_t level) {
    ASSERT_TRUE(world.wait_ready());
    world.sim().run_for(10 * kSecond);
    for (std::size_t i = 0; i < world.size(); ++i)
      EXPECT_EQ(world.client(i).call(kafka::ApiVersionsRequest{"test", "1"}, 3).finalized_features_epoch,
                level);
  };
  expect_level(metadata::kLevelMin);
  world.crash(0);
  world.start(0);
  expect_level(metadata::kLevelMax);
}

}  // namespace
}  // namespace kontiki::broker
