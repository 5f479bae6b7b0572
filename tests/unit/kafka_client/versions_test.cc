#include "kafka_client/versions.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

using kafka::ApiKey;

std::optional<std::int16_t> chosen_with(ApiKey key, kafka::VersionRange served) {
  return version_for(key, ServedVersions{{key, served}});
}

TEST(Versions, TheBrokerServesWhatTheGatewaySendsWithoutAsking) {
  for (const kafka::ApiInfo& api : kafka::apis())
    EXPECT_TRUE(api.serves(*version_for(api.key, std::nullopt))) << api.name;
}

TEST(Versions, NoneIsChosenThatTheCodecLacks) {
  for (const kafka::ApiInfo& api : kafka::apis())
    for (std::int16_t only = 0; only < 20; ++only) {
      const auto chosen = chosen_with(api.key, {only, only});
      EXPECT_TRUE(!chosen || api.codec.has(*chosen)) << api.name << " " << only;
    }
}

TEST(Versions, TheNewestOfBothSidesIsChosen) {
  EXPECT_EQ(chosen_with(ApiKey::kMetadata, {0, 2}), 2);
  EXPECT_EQ(chosen_with(ApiKey::kMetadata, {4, 99}), 12);
  EXPECT_EQ(chosen_with(ApiKey::kMetadata, {13, 99}), std::nullopt);
  EXPECT_EQ(chosen_with(ApiKey::kShareFetch, {1, 1}), std::nullopt) << "it has no renewals";
}

TEST(Versions, OnlyOwnRequestsNeedNotBeListed) {
  EXPECT_EQ(version_for(ApiKey::kShareFetch, ServedVersions()), std::nullopt);
  EXPECT_EQ(version_for(ApiKey::kListDelayed, ServedVersions()), 0);
}

}  // namespace
}  // namespace kontiki::kafka_client
