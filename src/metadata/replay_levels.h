// The feature levels of older releases that still matter. A broker applies the metadata's log from its last snapshot on,
// and each old entry must have the outcome that it had under the level of its time. So these numbers never change.
// Code that runs only once the shards are open needs none of them: the level is at least kLevelMin there.
#pragma once

#include <cstdint>

namespace kontiki::metadata {

inline constexpr std::uint32_t kLevelOfShareGroups = 1;
inline constexpr std::uint32_t kLevelOfBrokerConfigs = 1;
inline constexpr std::uint32_t kLevelOfHeldTopics = 3;
inline constexpr std::uint32_t kLevelOfQueues = 4;
inline constexpr std::uint32_t kLevelOfQuotas = 5;
inline constexpr std::uint32_t kLevelOfExpectedConfigs = 7;
inline constexpr std::uint32_t kLevelOfQueuePartitioners = 7;
inline constexpr std::uint32_t kLevelOfTopicLinks = 7;
inline constexpr std::uint32_t kLevelOfKeptSeeds = 7;
inline constexpr std::uint32_t kLevelOfHealing = 7;
inline constexpr std::uint32_t kLevelOfSchedules = 8;
inline constexpr std::uint32_t kLevelOfMirrors = 8;
inline constexpr std::uint32_t kLevelOfTeamMoves = 9;
inline constexpr std::uint32_t kLevelOfScheduleRuns = 9;
inline constexpr std::uint32_t kLevelOfQueueState = 9;
inline constexpr std::uint32_t kLevelOfSchemas = 9;
inline constexpr std::uint32_t kLevelOfLateReplicas = 9;
inline constexpr std::uint32_t kLevelOfSkippedNumbers = 10;
inline constexpr std::uint32_t kLevelOfGrownQueues = 10;
inline constexpr std::uint32_t kLevelOfTiering = 11;
inline constexpr std::uint32_t kLevelOfEvents = 11;
inline constexpr std::uint32_t kLevelOfGuardedSubscriptions = 12;

// A broker writes these files before its shards open. It waits for their levels, so that the release of an older cluster
// can still open the folder after this program has refused to run beside it.
inline constexpr std::uint32_t kLevelOfWalNotes = 7;
inline constexpr std::uint32_t kLevelOfScrubbing = 7;
inline constexpr std::uint32_t kLevelOfKnownLosses = 9;

}  // namespace kontiki::metadata
