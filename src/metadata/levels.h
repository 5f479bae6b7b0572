// Feature levels: what the metadata, the partitions' logs and the brokers' calls may hold. A command raises the
// cluster's level once all registered brokers offer the next one, and the level never falls. See docs/run/upgrading.md.
//
// A cluster serves at two levels: that of the release before, during a rolling upgrade, and this program's own. The
// levels of older releases matter only for their stored entries (replay_levels.h).
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::metadata {

// The release before, and its level. No partition, coordinator or client is served below that level.
inline constexpr std::string_view kReleaseBefore = "0.7.0";
inline constexpr std::uint32_t kLevelMin = 12;

// Takes and locks describe their worker by fields.
inline constexpr std::uint32_t kLevelOfTakerFields = 13;
// A broker's status has the traits of its findings.
inline constexpr std::uint32_t kLevelOfFindingTraits = 13;
// The metadata's leader raises a number of replicas that nobody chose, and topics note a choice.
inline constexpr std::uint32_t kLevelOfGrowth = 13;
// Brokers note their settings that delete data, and all of them use one value.
inline constexpr std::uint32_t kLevelOfClusterValues = 13;
// Every leader turns on priorities, unique ids and batches at their first use.
inline constexpr std::uint32_t kLevelOfFirstUse = 13;
// queue.results.ms may be -1, and the notes of a queue may say that it has dropped a result.
inline constexpr std::uint32_t kLevelOfAutoResults = 13;
// Every leader grants a job its own tries.
inline constexpr std::uint32_t kLevelOfOwnTries = 13;
// A schedule has a key, a priority and a creator.
inline constexpr std::uint32_t kLevelOfScheduleDetails = 13;
// A redriven job takes its unique id again.
inline constexpr std::uint32_t kLevelOfRedrivenIds = 13;
// A redrive adds the on_failure job of a flow again.
inline constexpr std::uint32_t kLevelOfRepeatedOnFailure = 13;
// A subscription is deleted with its topic.
inline constexpr std::uint32_t kLevelOfEndingSubscriptions = 13;
// A verdict's wait may be longer than 24 days.
inline constexpr std::uint32_t kLevelOfLongWaits = 13;
// The topic of an ordered subscription learns the partitioner of its producers.
inline constexpr std::uint32_t kLevelOfOrderedTopics = 13;
// A take may ask for jobs that wait in its worker, and every broker's pause, purge and cancel outwaits them.
inline constexpr std::uint32_t kLevelOfPrefetch = 13;
// A job saves steps, and waits in them.
inline constexpr std::uint32_t kLevelOfSteps = 13;
// A job calls child jobs, and waits for their ends.
inline constexpr std::uint32_t kLevelOfChildJobs = 13;
// A session of the console may be one of an identity provider, with groups and an end.
inline constexpr std::uint32_t kLevelOfSignIn = 13;
// Every leader of __consumer_offsets serves the committed offsets as records.
inline constexpr std::uint32_t kLevelOfOffsetRecords = 13;

// The highest level that this program knows.
inline constexpr std::uint32_t kLevelMax = 13;

// A broker that keeps the cluster from rising to the next level.
struct LevelHolder {
  NodeId broker = kNoNode;
  std::optional<std::uint32_t> offered = {};  // its highest level; none: it does not answer
  friend bool operator==(const LevelHolder&, const LevelHolder&) = default;
};
// Such as "broker 2 offers only level 12, broker 3 does not answer".
std::string describe_holders(std::span<const LevelHolder> holders);

}  // namespace kontiki::metadata
