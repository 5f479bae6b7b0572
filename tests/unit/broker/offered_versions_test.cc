// Brokers of different releases in one cluster offer the same versions and features.
#include "broker/api/brokers/api_versions.h"
#include "kafka/messages/end_txn.h"
#include "metadata/levels.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using OfferedVersions = std::vector<kafka::ApiVersionsResponse::ApiVersion>;
using OfferedFeatures = std::vector<kafka::ApiVersionsResponse::FinalizedFeatureKey>;

kafka::ApiVersionsResponse offer_at(TestClient& client) {
  return client.call(kafka::ApiVersionsRequest{"test", "1"}, 3);
}

kafka::ApiVersionsResponse offer_at(World& world, std::size_t broker) {
  TestClient client = world.client(broker);
  return offer_at(client);
}

void upgrade_first_broker(World& world) {
  world.crash(0);
  world.start(0);
  world.sim().run_for(10 * kSecond);
  ASSERT_EQ(world.broker(1).shard(0).cluster().level(), metadata::kLevelMax);
}

TEST(OfferedVersions, BelowLevel5TheyAreThoseOfTheRelease1b495fe) {
  const OfferedVersions released{
      {0, 0, 11}, {1, 4, 12}, {2, 1, 11}, {3, 0, 13}, {8, 1, 9},  {9, 1, 9},  {10, 0, 6}, {11, 0, 9},
      {12, 0, 4}, {13, 0, 5}, {14, 0, 5}, {15, 0, 6}, {16, 0, 5}, {17, 0, 1}, {18, 0, 4}, {19, 2, 7},
      {20, 1, 6}, {21, 0, 2}, {22, 0, 5}, {23, 2, 4}, {24, 0, 3}, {25, 0, 4}, {26, 0, 4}, {27, 1, 1},
      {28, 0, 4}, {29, 1, 3}, {30, 1, 3}, {31, 1, 3}, {32, 0, 4}, {33, 0, 2}, {35, 1, 4}, {36, 0, 2},
      {37, 0, 3}, {42, 0, 2}, {43, 0, 2}, {44, 0, 1}, {45, 0, 0}, {46, 0, 0}, {47, 0, 0}, {48, 0, 1},
      {49, 0, 1}, {50, 0, 0}, {51, 0, 0}, {55, 0, 2}, {60, 0, 2}, {61, 0, 0}, {64, 0, 0}, {65, 0, 0},
      {66, 0, 1}, {68, 0, 1}, {69, 0, 1}, {74, 0, 1}, {75, 0, 0}, {76, 1, 1}, {77, 1, 1}, {78, 1, 2},
      {79, 1, 2}, {90, 0, 1}, {91, 0, 0}, {92, 0, 0}};
  const OfferedFeatures features{{"share.version", 2, 2}, {kafka::kOwnApisFeature, 1, 1}};
  for (const std::uint32_t level : {2u, 3u, 4u}) {
    const auto offer = api_versions({"test", "1"}, 3, level);
    EXPECT_EQ(offer.api_keys, released) << level;
    EXPECT_EQ(offer.finalized_features, features) << level;
    EXPECT_EQ(offer.supported_features.size(), features.size()) << level;
  }
}

TEST(OfferedVersions, NewOnesComeAtAllBrokersWhenTheLastIsUpgraded) {
  World world({.nodes = 3, .seed = 1, .old_brokers = 1});
  world.sim().run_for(5 * kSecond);
  const auto before = offer_at(world, 0);
  EXPECT_THAT(before.api_keys, testing::Contains(OfferedVersions::value_type{1, 4, 12}));
  for (const std::size_t i : {1, 2}) EXPECT_EQ(offer_at(world, i), before);
  TestClient early = world.client(1);
  early.send(kafka::FetchRequest(), kafka::kFetchByIdSince);
  EXPECT_TRUE(early.wait_closed()) << "a version that is not offered is not served";

  upgrade_first_broker(world);
  const auto after = offer_at(world, 0);
  EXPECT_THAT(after.api_keys, testing::IsSupersetOf(OfferedVersions{
                                  {1, 4, 18}, {8, 1, 10}, {9, 1, 10}, {45, 0, 1}, {66, 0, 2}}));
  EXPECT_THAT(after.finalized_features,
              testing::Contains(OfferedFeatures::value_type{"group.version", 1, 1}));
  EXPECT_GT(after.finalized_features_epoch, before.finalized_features_epoch);
  for (const std::size_t i : {1, 2}) EXPECT_EQ(offer_at(world, i), after);
}

TEST(OfferedVersions, ATransactionalClientWithOldOnesHasToConnectAgain) {
  World world({.nodes = 3, .seed = 1, .old_brokers = 1});
  world.create_topic("t", 1, 3);
  TestClient writing = world.client(1), ending = world.client(1);
  offer_at(writing);
  offer_at(ending);
  upgrade_first_broker(world);
  auto request = produce_of("t", 0, batch_of({"x"}));
  EXPECT_EQ(writing.call(request, 11).responses.size(), 1u) << "a producer without transactions stays";
  request.transactional_id = "a";
  EXPECT_EQ(writing.call(request, 9).responses.size(), 1u) << "this client knows no later version";
  writing.send(request, 11);
  EXPECT_TRUE(writing.wait_closed());
  ending.send(kafka::EndTxnRequest{.transactional_id = "a"}, 4);
  EXPECT_TRUE(ending.wait_closed());

  TestClient again = world.client(1);
  offer_at(again);
  EXPECT_EQ(again.call(request, 11).responses.size(), 1u);
}

}  // namespace
}  // namespace kontiki::broker
