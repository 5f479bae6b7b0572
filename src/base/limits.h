// Every bound of the broker in one place, with the reason for its size. Configurable ones are the defaults.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kontiki::limits {

inline constexpr std::size_t kRequestBytesMax = 100u << 20;      // Kafka's socket.request.max.bytes
inline constexpr std::size_t kPlainRequestBytesMax = 32u << 20;  // of any request but Produce
inline constexpr std::size_t kMessageBytesMax = 1048588;  // Kafka's max.message.bytes: 1 MiB + batch header
inline constexpr std::size_t kPeerFrameBytesMax = 128u
                                                  << 20;  // a frame of a peer; larger is a protocol error
inline constexpr std::size_t kSegmentBytes = 1u << 30;    // Kafka's segment.bytes
inline constexpr std::size_t kTopicNameBytesMax = 249;    // Kafka's
inline constexpr std::int32_t kPartitionsPerTopicMax = 100'000;
inline constexpr std::size_t kFetchSessionsMax = 1000;  // Kafka's max.incremental.fetch.session.cache.slots
inline constexpr std::size_t kFetchSessionPartitionsMax = 200'000;  // of all sessions of a shard
inline constexpr std::size_t kProducerBatchesRemembered = 5;  // Kafka's: clients keep at most five in flight
inline constexpr std::size_t kProducersPerPartitionMax =
    10'000;  // about 250 bytes each; the longest silent is forgotten
// Of the producers that write in transactions to one partition, or commit offsets to one coordinator.
inline constexpr std::size_t kOpenTransactionsMax = 10'000;
inline constexpr std::size_t kTransactionsRemembered = 1000;  // that have ended
// Of what one partition knows of aborted transactions.
inline constexpr std::size_t kFatesBytesKept = 256u << 10;  // though their records are gone
inline constexpr std::size_t kFatesBytesMax = 16u << 20;
// Ranges of offsets in the state of all share groups of a partition, of some 32 bytes each when it is saved.
inline constexpr std::size_t kShareRangesMax = 1'048'576;
inline constexpr std::size_t kShareRangesReserve = 131'072;  // of those, for acknowledgements
// Locks of a share group in a partition. Neighbours that one take has got count as one.
inline constexpr std::size_t kShareLocksMax = 131'072;
inline constexpr std::size_t kParkedStateBytesMax =
    32u << 20;                                          // in a partition's snapshot; some 120 million jobs
inline constexpr std::size_t kShareSessionsMax = 2000;  // Kafka's group.share.max.share.sessions; of a shard
inline constexpr std::int32_t kTransactionTimeoutMsMax = 900'000;   // Kafka's transaction.max.timeout.ms
inline constexpr std::size_t kTransactionalIdsMax = 100'000;        // of one coordinator
inline constexpr std::size_t kTransactionalIdBytesMax = 4096;       // of such an id
inline constexpr std::size_t kTransactionParticipantsMax = 10'000;  // partitions in one transaction
inline constexpr std::size_t kLeaderEpochsMax = 1024;     // leader changes that a partition remembers
inline constexpr std::int32_t kProducerIdBlock = 1000;    // ids that a broker takes from metadata at once
inline constexpr std::size_t kSeedsMax = 9;               // voters of the metadata log
inline constexpr std::size_t kRetiredFoldersMax = 1000;   // that a cluster remembers; the oldest is forgotten
inline constexpr std::size_t kNodesMax = 1000;            // brokers of a cluster
inline constexpr std::size_t kReplicasMax = 15;           // of one partition
inline constexpr std::size_t kPartitionsMax = 1'000'000;  // of a cluster
inline constexpr std::size_t kTopicConfigsMax = 64;       // settings of one topic
inline constexpr std::size_t kGroupsWithConfigsMax = 10'000;  // share groups with settings of their own
inline constexpr std::size_t kGroupSubscriptionsMax =
    100'000;                                      // pairs of a share group and a topic that it reads
inline constexpr std::size_t kUsersMax = 10'000;  // that the cluster knows, to log in
inline constexpr std::size_t kAclsMax = 10'000;   // rules of what they may do
inline constexpr std::size_t kMetadataTextBytesMax = 4096;  // a host, rack, user, setting's name or value
inline constexpr std::size_t kMetadataTokensRemembered =
    4096;                                                 // metadata commands whose repeats are recognised
inline constexpr std::size_t kGroupsMax = 100'000;        // consumer groups of one coordinator
inline constexpr std::size_t kGroupMembersMax = 1000;     // of one group; each rebalance writes them all
inline constexpr std::size_t kGroupProtocolsMax = 32;     // of one member; clients have one to four
inline constexpr std::size_t kGroupBytesMax = 16u << 20;  // of one group's members, or its assignment
inline constexpr std::size_t kGroupOffsetsMax = 100'000;  // partitions that one group has committed
inline constexpr std::size_t kGroupOffsetMetadataBytesMax = 4096;  // Kafka's offset.metadata.max.bytes
// Of all groups, or transactional ids, of a coordinator. Every replica has them in memory, and saves them
// whole.
inline constexpr std::size_t kCoordinatorBytesMax = 64u << 20;
inline constexpr std::size_t kCoordinatorReserveBytes = 16u << 20;  // beyond it, for members that are in
inline constexpr std::size_t kExpiriesAtOnce =
    1000;  // groups or transactional ids of a coordinator, in one round
inline constexpr std::size_t kGroupCommandsMax = 10'000;         // of a coordinator, not applied yet
inline constexpr std::size_t kGroupCommandBytesMax = 16u << 20;  // of those: a short join may write much
inline constexpr std::size_t kConnectionInflightMax = 64;  // requests of one connection being served at once
inline constexpr std::size_t kConnectionProduceBytesMax = 4u << 20;  // and beyond those, of Produce only

}  // namespace kontiki::limits
