#include "kafka_client/versions.h"

#include <algorithm>

namespace kontiki::kafka_client {
namespace {

using kafka::ApiKey;

struct SpokenVersions {
  ApiKey key;
  kafka::VersionRange versions;
};

// The oldest version has the fields that this client needs. The gateway sends the newest without asking, so the brokers
// of the release before must serve it. A request without a row is sent in any version of the codec.
constexpr SpokenVersions kSpoken[] = {
    {ApiKey::kProduce, {3, 9}},
    {ApiKey::kFetch, {4, 12}},
    {ApiKey::kListOffsets, {2, 6}},
    {ApiKey::kMetadata, {1, 12}},
    {ApiKey::kOffsetCommit, {2, 9}},
    {ApiKey::kOffsetFetch, {2, 8}},
    {ApiKey::kFindCoordinator, {1, 3}},
    {ApiKey::kJoinGroup, {5, 5}},
    {ApiKey::kHeartbeat, {3, 3}},
    {ApiKey::kLeaveGroup, {3, 3}},
    {ApiKey::kSyncGroup, {3, 3}},
    {ApiKey::kDescribeGroups, {0, 6}},
    {ApiKey::kListGroups, {0, 5}},
    {ApiKey::kSaslHandshake, {1, 1}},
    {ApiKey::kApiVersions, {0, 3}},
    {ApiKey::kCreateTopics, {2, 7}},
    {ApiKey::kDeleteTopics, {1, 5}},
    {ApiKey::kDeleteRecords, {0, 1}},
    {ApiKey::kInitProducerId, {0, 4}},
    {ApiKey::kOffsetForLeaderEpoch, {3, 4}},  // older versions need the rights of a broker
    {ApiKey::kDescribeAcls, {1, 3}},
    {ApiKey::kCreateAcls, {1, 3}},
    {ApiKey::kDeleteAcls, {1, 3}},
    {ApiKey::kDescribeConfigs, {0, 4}},
    {ApiKey::kDescribeLogDirs, {1, 4}},
    {ApiKey::kSaslAuthenticate, {0, 1}},
    {ApiKey::kCreatePartitions, {0, 3}},
    {ApiKey::kDeleteGroups, {0, 2}},
    {ApiKey::kIncrementalAlterConfigs, {0, 1}},
    {ApiKey::kDescribeQuorum, {0, 0}},
    {ApiKey::kDescribeCluster, {0, 2}},
    {ApiKey::kListTransactions, {0, 0}},
    {ApiKey::kConsumerGroupHeartbeat, {1, 1}},
    {ApiKey::kConsumerGroupDescribe, {0, 1}},
    {ApiKey::kListConfigResources, {1, 1}},
    {ApiKey::kShareFetch, {2, 2}},
    {ApiKey::kShareAcknowledge, {2, 2}},
    {ApiKey::kDescribeShareGroupOffsets, {0, 1}},
};

// Below level 2, Kontiki names no feature of its own. These rows tell it from Kafka, which has got version 11 of
// ListOffsets long after version 13 of Fetch, and after it has dropped version 1 of OffsetCommit.
bool has_versions_of_first_levels(const kafka::ApiVersionsResponse& response) {
  const auto lists = [&response](ApiKey key, std::int16_t min, std::int16_t max) {
    return std::ranges::contains(
        response.api_keys, kafka::ApiVersionsResponse::ApiVersion{static_cast<std::int16_t>(key), min, max});
  };
  return lists(ApiKey::kFetch, 4, 12) && lists(ApiKey::kListOffsets, 1, 11) &&
         lists(ApiKey::kOffsetCommit, 1, 9);
}

}  // namespace

std::optional<std::int16_t> version_for(ApiKey key, const std::optional<ServedVersions>& served) {
  const kafka::ApiInfo& api = *kafka::find_api(key);
  const auto* row = std::ranges::find(kSpoken, key, &SpokenVersions::key);
  const kafka::VersionRange ours = row == std::end(kSpoken) ? api.codec : row->versions;
  if (!served || api.is_own()) return ours.max;
  const auto theirs = served->find(key);
  if (theirs == served->end()) return std::nullopt;
  const std::int16_t newest = std::min(ours.max, theirs->second.max);
  if (newest < std::max(ours.min, theirs->second.min)) return std::nullopt;
  // Only version 6 has a field that we use, and librdkafka's mock broker answers 4 and 5 wrongly.
  if (key == ApiKey::kListOffsets && newest < 6)
    return std::clamp<std::int16_t>(3, theirs->second.min, newest);
  return newest;
}

std::optional<std::uint32_t> kontiki_level_in(const kafka::ApiVersionsResponse& response) {
  const bool has_own_feature = std::ranges::contains(response.finalized_features, kafka::kOwnApisFeature,
                                                     &kafka::ApiVersionsResponse::FinalizedFeatureKey::name);
  if (!has_own_feature && !has_versions_of_first_levels(response)) return std::nullopt;
  // Level 0 has no epoch.
  return static_cast<std::uint32_t>(
      std::clamp<std::int64_t>(response.finalized_features_epoch, 0, UINT32_MAX));
}

}  // namespace kontiki::kafka_client
