// Feature levels: what the metadata, the partitions' logs and the brokers' calls may hold. A command raises the
// cluster's level once all registered brokers offer the next one, and the level never falls. See docs/run/upgrading.md.
#pragma once

#include "model/ids.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace kontiki::metadata {

inline constexpr std::uint32_t kAnyLevel = 0;
inline constexpr std::uint32_t kLevelOfShareGroups = 1;
inline constexpr std::uint32_t kLevelOfBrokerConfigs = 1;
inline constexpr std::uint32_t kLevelOfRedrive = 2;  // also of cancelling, and of the other APIs of our own
inline constexpr std::uint32_t kLevelOfHeldTopics = 3;
inline constexpr std::uint32_t kLevelOfKeyPartitioner = 3;
inline constexpr std::uint32_t kLevelOfSharedSessions = 3;  // brokers ask each other for a console's session
inline constexpr std::uint32_t kLevelOfNoRoom = 3;          // brokers understand DiskRoom::kNone
inline constexpr std::uint32_t kLevelOfRecordLists = 3;     // a call asks for several records at once
inline constexpr std::uint32_t kLevelOfQueues = 4;
inline constexpr std::uint32_t kLevelOfTopicIds = 5;
inline constexpr std::uint32_t kLevelOfTransactionsV2 = 5;
inline constexpr std::uint32_t kLevelOfGroupMigration = 5;
inline constexpr std::uint32_t kLevelOfGroupPrincipals = 5;  // also of address ranges in access rules
inline constexpr std::uint32_t kLevelOfQuotas = 5;
inline constexpr std::uint32_t kLevelOfFollowerReads = 5;
// A log of level 6 may hold reservations, too. Only at this level can a coordinator ask whether they were used.
inline constexpr std::uint32_t kLevelOfReservedTransactions = 7;
inline constexpr std::uint32_t kLevelOfExpectedConfigs = 7;  // a change names the present values
inline constexpr std::uint32_t kLevelOfSqsPolicies = 7;
inline constexpr std::uint32_t kLevelOfWorkerOutput = 7;
inline constexpr std::uint32_t kLevelOfQueuePartitioners = 7;
inline constexpr std::uint32_t kLevelOfWalNotes = 7;  // the write-ahead log lists the logs of each batch
inline constexpr std::uint32_t kLevelOfTopicLinks = 7;
inline constexpr std::uint32_t kLevelOfKeptSeeds = 7;   // also of the roster, and of votes that move
inline constexpr std::uint32_t kLevelOfLinkProbes = 7;  // brokers measure their links, and tell each other
inline constexpr std::uint32_t kLevelOfConfirmations = 7;
inline constexpr std::uint32_t kLevelOfClocks = 7;
inline constexpr std::uint32_t kLevelOfUnfinishedLists = 7;
inline constexpr std::uint32_t kLevelOfStatus = 7;
inline constexpr std::uint32_t kLevelOfScrubbing = 7;  // copies of entries, and the file `scrub`
inline constexpr std::uint32_t kLevelOfRefusedTopics = 7;
inline constexpr std::uint32_t kLevelOfHeldSegments = 7;
inline constexpr std::uint32_t kLevelOfParkedJobs = 7;  // also of the ends of locks and back-offs in the log
inline constexpr std::uint32_t kLevelOfHealing = 7;  // also of balancing, pins, and drained and gone brokers
inline constexpr std::uint32_t kLevelOfKafkaValues = 7;  // see needs_level_of_kafka_values()
inline constexpr std::uint32_t kLevelOfQueueLimits = 8;  // also of fairness
inline constexpr std::uint32_t kLevelOfRatePeriods = 9;
inline constexpr std::uint32_t kLevelOfSpentKeys = 9;
inline constexpr std::uint32_t kLevelOfReleasedLocks = 9;  // by an operator
inline constexpr std::uint32_t kLevelOfJobsById = 8;
inline constexpr std::uint32_t kLevelOfSchedules = 8;
inline constexpr std::uint32_t kLevelOfMirrors = 8;
// Checks of promotions, promotions and exclusions of single topics, stops of single partitions, cuts and copied offsets.
inline constexpr std::uint32_t kLevelOfTeamMoves = 9;
inline constexpr std::uint32_t kLevelOfAddTokens = 9;  // also of queue.unique.until
inline constexpr std::uint32_t kLevelOfNotedGaps = 9;
inline constexpr std::uint32_t kLevelOfJobFilters = 9;
inline constexpr std::uint32_t kLevelOfTraces = 9;
inline constexpr std::uint32_t kLevelOfWorkerNames = 9;
inline constexpr std::uint32_t kLevelOfScheduleRuns =
    9;                                                  // also of skips, replacements, and cron's L, # and ?
inline constexpr std::uint32_t kLevelOfQueueState = 9;  // backups and mirrors carry all state of a queue
inline constexpr std::uint32_t kLevelOfSchemas = 9;
// A new partition begins without its abandoned brokers.
inline constexpr std::uint32_t kLevelOfLateReplicas = 9;
inline constexpr std::uint32_t kLevelOfSpreadQueues = 9;
inline constexpr std::uint32_t kLevelOfKnownLosses = 9;  // disks and peers can show that flushed data is gone
// Ids are skipped after a start from old copies, and a mirror keeps a schema that its source has lost.
inline constexpr std::uint32_t kLevelOfSkippedNumbers = 10;
inline constexpr std::uint32_t kLevelOfGrownQueues = 10;
inline constexpr std::uint32_t kLevelOfPriorities = 10;
inline constexpr std::uint32_t kLevelOfResults = 10;  // also of progress
inline constexpr std::uint32_t kLevelOfKeptTombstones = 10;
inline constexpr std::uint32_t kLevelOfJobEnds = 10;
inline constexpr std::uint32_t kLevelOfSpareTries = 10;
inline constexpr std::uint32_t kLevelOfTries = 11;
inline constexpr std::uint32_t kLevelOfHeldCompaction = 11;
inline constexpr std::uint32_t kLevelOfTiering = 11;
// A topic that is no queue has the tokens of its events.
inline constexpr std::uint32_t kLevelOfEvents = 11;
inline constexpr std::uint32_t kLevelOfCancelReady = 11;
inline constexpr std::uint32_t kLevelOfJobWaits = 11;
inline constexpr std::uint32_t kLevelOfMerges = 11;
inline constexpr std::uint32_t kLevelOfBatches = 11;
inline constexpr std::uint32_t kLevelOfCompression = 11;
// The stored broker defaults of compression, rolling, cleanup, timestamps and in-sync replicas.
inline constexpr std::uint32_t kLevelOfTopicDefaults = 11;
inline constexpr std::uint32_t kLevelOfSharedStarts = 12;
inline constexpr std::uint32_t kLevelOfAgreedSettings = 12;
inline constexpr std::uint32_t kLevelOfOrderedResults = 12;
inline constexpr std::uint32_t kLevelOfGuardedSubscriptions = 12;
// The level of the release before. A cluster serves nothing below it.
inline constexpr std::uint32_t kLevelMin = 12;
// Takes and locks describe their worker by fields.
inline constexpr std::uint32_t kLevelOfTakerFields = 13;
inline constexpr std::uint32_t kLevelMax = 13;  // known to this program

// What a level brings, for people. Requires level <= kLevelMax.
std::string_view features_of_level(std::uint32_t level);

// A sentence for a refusal, such as "Quotas need feature level 5; ...". `what_needs`: "Quotas need".
std::string level_refusal(std::string_view what_needs, std::uint32_t level);

// A broker that keeps the cluster from rising to the next level.
struct LevelHolder {
  NodeId broker = kNoNode;
  std::optional<std::uint32_t> offered = {};  // its highest level; none: it does not answer
  friend bool operator==(const LevelHolder&, const LevelHolder&) = default;
};
// Such as "broker 2 offers only level 1, broker 3 does not answer".
std::string describe_holders(std::span<const LevelHolder> holders);

}  // namespace kontiki::metadata
