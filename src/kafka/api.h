// The APIs of the Kafka protocol that this broker knows: the one list from which request dispatch, the
// ApiVersions response, the header versions and docs/reference/kafka-support.md follow. Constant data.
//
// To add an API: one line here, one header in messages/ with its two structs, a line in all_messages.h, and a
// handler in broker/api/.
#pragma once

#include <cstdint>
#include <limits>
#include <span>
#include <string>

// One line per API, by key:
//   API(key, name, versions advertised, versions of the codec, first flexible version, changes the cluster)
// broker/api/changes_cluster.h explains the last column, and alone reads it.
// Advertised and codec ranges differ where a client
// decides its features by an old version lying inside the advertised range although the request itself is
// refused (Produce 0-2: older librdkafka would not compress otherwise).
#define KONTIKI_KAFKA_APIS(API)                             \
  API(0, Produce, 0, 13, 3, 13, 9, kNo)                     \
  API(1, Fetch, 4, 18, 4, 18, 12, kNo)                      \
  API(2, ListOffsets, 1, 11, 1, 11, 6, kNo)                 \
  API(3, Metadata, 0, 13, 0, 13, 9, kAtTimes)               \
  API(8, OffsetCommit, 1, 10, 1, 10, 8, kAtTimes)           \
  API(9, OffsetFetch, 1, 10, 1, 10, 6, kNo)                 \
  API(10, FindCoordinator, 0, 6, 0, 6, 3, kNo)              \
  API(11, JoinGroup, 0, 9, 0, 9, 6, kNo)                    \
  API(12, Heartbeat, 0, 4, 0, 4, 4, kNo)                    \
  API(13, LeaveGroup, 0, 5, 0, 5, 4, kAtTimes)              \
  API(14, SyncGroup, 0, 5, 0, 5, 4, kNo)                    \
  API(15, DescribeGroups, 0, 6, 0, 6, 5, kNo)               \
  API(16, ListGroups, 0, 5, 0, 5, 3, kNo)                   \
  API(17, SaslHandshake, 0, 1, 0, 1, kNeverFlexible, kNo)   \
  API(18, ApiVersions, 0, 4, 0, 4, 3, kNo)                  \
  API(19, CreateTopics, 2, 7, 2, 7, 5, kYes)                \
  API(20, DeleteTopics, 1, 6, 1, 6, 4, kYes)                \
  API(21, DeleteRecords, 0, 2, 0, 2, 2, kYes)               \
  API(22, InitProducerId, 0, 5, 0, 5, 2, kAtTimes)          \
  API(23, OffsetForLeaderEpoch, 2, 4, 2, 4, 4, kNo)         \
  API(24, AddPartitionsToTxn, 0, 3, 0, 3, 3, kNo)           \
  API(25, AddOffsetsToTxn, 0, 4, 0, 4, 3, kNo)              \
  API(26, EndTxn, 0, 5, 0, 5, 3, kNo)                       \
  API(27, WriteTxnMarkers, 1, 1, 1, 1, 1, kYes)             \
  API(28, TxnOffsetCommit, 0, 5, 0, 5, 3, kNo)              \
  API(29, DescribeAcls, 1, 3, 1, 3, 2, kNo)                 \
  API(30, CreateAcls, 1, 3, 1, 3, 2, kYes)                  \
  API(31, DeleteAcls, 1, 3, 1, 3, 2, kYes)                  \
  API(32, DescribeConfigs, 0, 4, 0, 4, 4, kNo)              \
  API(33, AlterConfigs, 0, 2, 0, 2, 2, kYes)                \
  API(35, DescribeLogDirs, 1, 4, 1, 4, 2, kNo)              \
  API(36, SaslAuthenticate, 0, 2, 0, 2, 2, kNo)             \
  API(37, CreatePartitions, 0, 3, 0, 3, 2, kYes)            \
  API(42, DeleteGroups, 0, 2, 0, 2, 2, kYes)                \
  API(43, ElectLeaders, 0, 2, 0, 2, 2, kYes)                \
  API(44, IncrementalAlterConfigs, 0, 1, 0, 1, 1, kYes)     \
  API(45, AlterPartitionReassignments, 0, 1, 0, 1, 0, kYes) \
  API(46, ListPartitionReassignments, 0, 0, 0, 0, 0, kNo)   \
  API(47, OffsetDelete, 0, 0, 0, 0, kNeverFlexible, kYes)   \
  API(48, DescribeClientQuotas, 0, 1, 0, 1, 1, kNo)         \
  API(49, AlterClientQuotas, 0, 1, 0, 1, 1, kYes)           \
  API(50, DescribeUserScramCredentials, 0, 0, 0, 0, 0, kNo) \
  API(51, AlterUserScramCredentials, 0, 0, 0, 0, 0, kYes)   \
  API(55, DescribeQuorum, 0, 2, 0, 2, 0, kNo)               \
  API(60, DescribeCluster, 0, 2, 0, 2, 0, kNo)              \
  API(61, DescribeProducers, 0, 0, 0, 0, 0, kNo)            \
  API(64, UnregisterBroker, 0, 0, 0, 0, 0, kYes)            \
  API(65, DescribeTransactions, 0, 0, 0, 0, 0, kNo)         \
  API(66, ListTransactions, 0, 2, 0, 2, 0, kNo)             \
  API(68, ConsumerGroupHeartbeat, 0, 1, 0, 1, 0, kNo)       \
  API(69, ConsumerGroupDescribe, 0, 1, 0, 1, 0, kNo)        \
  API(74, ListConfigResources, 0, 1, 0, 1, 0, kNo)          \
  API(75, DescribeTopicPartitions, 0, 0, 0, 0, 0, kNo)      \
  API(76, ShareGroupHeartbeat, 1, 1, 1, 1, 0, kNo)          \
  API(77, ShareGroupDescribe, 1, 1, 1, 1, 0, kNo)           \
  API(78, ShareFetch, 1, 2, 1, 2, 0, kNo)                   \
  API(79, ShareAcknowledge, 1, 2, 1, 2, 0, kNo)             \
  API(90, DescribeShareGroupOffsets, 0, 1, 0, 1, 0, kNo)    \
  API(91, AlterShareGroupOffsets, 0, 0, 0, 0, 0, kYes)      \
  API(92, DeleteShareGroupOffsets, 0, 0, 0, 0, 0, kYes)     \
  API(32000, ListDelayed, 0, 0, 0, 0, 0, kNo)               \
  API(32001, CancelDelayed, 0, 0, 0, 0, 0, kYes)            \
  API(32002, DescribeShareRecords, 0, 0, 0, 0, 0, kNo)      \
  API(32003, RedriveDeadLetters, 0, 0, 0, 0, 0, kYes)       \
  API(32010, AccessKeys, 0, 0, 0, 0, 0, kYes)               \
  API(32020, TakeJobs, 0, 0, 0, 0, 0, kNo)                  \
  API(32021, SettleJobs, 0, 0, 0, 0, 0, kNo)                \
  API(32022, ListUnfinished, 0, 0, 0, 0, 0, kNo)            \
  API(32023, SetUnfinished, 0, 0, 0, 0, 0, kYes)            \
  API(32025, ListJobs, 0, 0, 0, 0, 0, kNo)                  \
  API(32026, SteerJobs, 0, 0, 0, 0, 0, kYes)                \
  API(32027, DescribeJobs, 0, 0, 0, 0, 0, kNo)              \
  API(32028, AwaitJobs, 0, 0, 0, 0, 0, kNo)                 \
  API(32029, ChangeSchedule, 0, 0, 0, 0, 0, kYes)           \
  API(32030, DescribeClients, 0, 0, 0, 0, 0, kNo)           \
  API(32031, ListSchedules, 0, 0, 0, 0, 0, kNo)             \
  API(32032, Mirrors, 0, 0, 0, 0, 0, kYes)                  \
  API(32033, CopyTopics, 0, 0, 0, 0, 0, kYes)               \
  API(32034, CopyRecords, 0, 0, 0, 0, 0, kNo)               \
  API(32035, CopyJobs, 0, 0, 0, 0, 0, kNo)                  \
  API(32036, MirrorProgress, 0, 0, 0, 0, 0, kNo)            \
  API(32038, ScheduleTimes, 0, 0, 0, 0, 0, kNo)             \
  API(32044, RunSchedule, 0, 0, 0, 0, 0, kYes)              \
  API(32050, InspectSource, 0, 0, 0, 0, 0, kYes)            \
  API(32053, ListFacts, 0, 0, 0, 0, 0, kNo)                 \
  API(32054, SetFacts, 0, 0, 0, 0, 0, kYes)                 \
  API(32055, DescribeTies, 0, 0, 0, 0, 0, kNo)              \
  API(32056, ReadSchemas, 0, 0, 0, 0, 0, kNo)               \
  API(32057, ChangeSchemas, 0, 0, 0, 0, 0, kYes)            \
  API(32060, DescribeBatches, 0, 0, 0, 0, 0, kNo)           \
  API(32061, ListResults, 0, 0, 0, 0, 0, kNo)               \
  API(32070, SkipOffsets, 0, 0, 0, 0, 0, kYes)              \
  API(32080, SaveSteps, 0, 0, 0, 0, 0, kNo)                 \
  API(32081, ListSteps, 0, 0, 0, 0, 0, kNo)                 \
  API(32082, SignalJob, 0, 0, 0, 0, 0, kNo)                 \
  API(32090, CallChildren, 0, 0, 0, 0, 0, kNo)              \
  API(32091, DescribeCalls, 0, 0, 0, 0, 0, kNo)

// One line per message that travels as bytes inside others, with a version of its own:
//   MESSAGE(name, versions of the codec); none is flexible
#define KONTIKI_KAFKA_EMBEDDED(MESSAGE)     \
  MESSAGE(ConsumerProtocolAssignment, 0, 3) \
  MESSAGE(ConsumerProtocolSubscription, 0, 3)

namespace kontiki::kafka {

// Any int16 may stand in a request header, so an ApiKey need not be one of these.
enum class ApiKey : std::int16_t {
#define KONTIKI_KAFKA_API(key, name, ...) k##name = key,
  KONTIKI_KAFKA_APIS(KONTIKI_KAFKA_API)
#undef KONTIKI_KAFKA_API
};

constexpr std::int16_t kNeverFlexible = std::numeric_limits<std::int16_t>::max();

// Keys from here on are Kontiki's own. ApiVersions does not list them, since other clients need not cope with them.
// A broker that serves them has this finalized feature in ApiVersions (from version 3). The epoch of the finalized
// features is the cluster's feature level.
constexpr std::int16_t kFirstOwnKey = 32000;
constexpr const char* kOwnApisFeature = "kontiki.queue.version";

// The first versions that name topics by their ids.
constexpr std::int16_t kProduceByIdSince = 13;
constexpr std::int16_t kFetchByIdSince = 13;
constexpr std::int16_t kOffsetsByIdSince = 10;

struct VersionRange {
  std::int16_t min = 0;
  std::int16_t max = 0;
  constexpr bool has(std::int16_t version) const { return min <= version && version <= max; }
  friend constexpr bool operator==(VersionRange, VersionRange) = default;
};

struct ApiInfo {
  ApiKey key;
  const char* name;
  VersionRange advertised;  // stands in ApiVersions
  VersionRange codec;       // can be encoded and decoded
  std::int16_t flexible_since;

  bool is_own() const { return static_cast<std::int16_t>(key) >= kFirstOwnKey; }
  bool is_flexible(std::int16_t version) const { return version >= flexible_since; }
  // Whether a request of this version may be served; if not, the connection is closed (ApiVersions answers
  // instead).
  bool serves(std::int16_t version) const { return advertised.has(version) && codec.has(version); }
};

std::span<const ApiInfo> apis();      // by key
const ApiInfo* find_api(ApiKey key);  // null if unknown
std::string to_string(ApiKey key);    // the name, or the number where there is none

// The codec of a message struct; for a request or response also its API and its other half.
template <class M>
struct MessageOf;

#define KONTIKI_KAFKA_API(number, name, advertised_min, advertised_max, codec_min, codec_max, flexible, ...) \
  struct name##Request;                                                                                      \
  struct name##Response;                                                                                     \
  template <>                                                                                                \
  struct MessageOf<name##Request> {                                                                          \
    static constexpr ApiKey kKey = ApiKey::k##name;                                                          \
    static constexpr VersionRange kCodec{codec_min, codec_max};                                              \
    static constexpr std::int16_t kFlexibleSince = flexible;                                                 \
    using Response = name##Response;                                                                         \
  };                                                                                                         \
  template <>                                                                                                \
  struct MessageOf<name##Response> {                                                                         \
    static constexpr ApiKey kKey = ApiKey::k##name;                                                          \
    static constexpr VersionRange kCodec{codec_min, codec_max};                                              \
    static constexpr std::int16_t kFlexibleSince = flexible;                                                 \
    using Request = name##Request;                                                                           \
  };
KONTIKI_KAFKA_APIS(KONTIKI_KAFKA_API)
#undef KONTIKI_KAFKA_API

#define KONTIKI_KAFKA_MESSAGE(name, codec_min, codec_max)          \
  struct name;                                                     \
  template <>                                                      \
  struct MessageOf<name> {                                         \
    static constexpr VersionRange kCodec{codec_min, codec_max};    \
    static constexpr std::int16_t kFlexibleSince = kNeverFlexible; \
  };
KONTIKI_KAFKA_EMBEDDED(KONTIKI_KAFKA_MESSAGE)
#undef KONTIKI_KAFKA_MESSAGE

}  // namespace kontiki::kafka
