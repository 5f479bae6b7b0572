// The nouns of the cluster's metadata: nodes, topics, partitions, and the one closed list of errors. Values.
#pragma once

#include "base/shared_list.h"
#include "base/uuid.h"
#include "model/ids.h"
#include "model/scram_credential.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::metadata {

inline constexpr std::int32_t kNoSlot = -1;

// How clients come: the usual way, or from another network, where the brokers have other addresses.
enum class Listener : std::uint8_t { kMain, kExternal };

struct Endpoint {
  std::string host;
  std::uint16_t port = 0;
  friend bool operator==(const Endpoint&, const Endpoint&) = default;
};

// A broker, as it registered itself.
struct Node {
  NodeId id;                         // >= 0, any
  Uuid incarnation;                  // of its data folder; a folder is not two nodes
  std::string host;                  // advertised to Kafka clients
  std::uint16_t port = 0;            // likewise
  std::string peer_address;          // "host:port" where other brokers reach it
  std::int32_t seed_slot = kNoSlot;  // its slot among the seeds, if it is one
  std::string rack;                  // empty: none
  // Groups below are older than the data folder: what this node once had of them it may have forgotten. Given
  // by the cluster when the folder is registered.
  LogId first_log_id{0};
  // What clients of the external listener are told; none: as the others.
  std::optional<Endpoint> external = {};

  Endpoint endpoint(Listener listener) const {
    return listener == Listener::kExternal && external ? *external : Endpoint{host, port};
  }
  friend bool operator==(const Node&, const Node&) = default;
};

// A slot of the list that founded the cluster.
struct KeptSeed {
  std::string address;      // as the list had it
  NodeId broker = kNoNode;  // that has taken the slot, for good: also after its removal no other takes it
  friend bool operator==(const KeptSeed&, const KeptSeed&) = default;
};

// A data folder that takes part no more.
struct RetiredFolder {
  Uuid folder;
  bool is_removed = false;  // its broker was removed; else another folder has taken its place
  friend bool operator==(const RetiredFolder&, const RetiredFolder&) = default;
};

using Replicas = std::vector<NodeId>;  // the first is the preferred leader
bool has(const Replicas& replicas, NodeId node);

// A replica that was not there when its partition was created.
struct Membership {
  NodeId node;
  std::uint64_t since = 0;  // number of the reassignment that added it
  Term term;                // PartitionInfo::term at that time: where an empty replica starts
  friend bool operator==(const Membership&, const Membership&) = default;
};

// The owner of a reassignment. The metadata's leader owns all but the operator's. Never renumber.
enum class Mover : std::uint8_t { kOperator = 0, kHealing = 1, kRacks = 2, kBalancing = 3 };

// A reassignment that is not complete yet.
struct Reassignment {
  Replicas before;  // what it is withdrawn to
  Replicas target;
  Mover mover = Mover::kOperator;
  friend bool operator==(const Reassignment&, const Reassignment&) = default;
};

struct PartitionInfo {
  LogId log_id;
  // Every node that may hold data: during a reassignment the target replicas, then those to be removed. A
  // node that is not among them deletes what it has.
  Replicas replicas;
  Replicas founders = {};                    // the replicas at its creation: the group's first members
  std::vector<Membership> memberships = {};  // of the replicas that were added later
  std::uint64_t reassignments = 0;           // so many were started; the number of the newest
  Term term = {};                            // in which the newest that came true was known to be committed
  std::optional<Reassignment> reassignment = {};
  bool is_pinned = false;         // an operator has chosen its replicas, so balancing leaves it alone
  std::uint8_t racks_wanted = 0;  // it was in so many racks, and healing has left it in fewer; else 0

  const Replicas& target() const { return reassignment ? reassignment->target : replicas; }
  Replicas adding() const;    // in the target, and not there before
  Replicas removing() const;  // not in the target
  const Membership* membership(NodeId node) const;
  friend bool operator==(const PartitionInfo&, const PartitionInfo&) = default;
};

using Configs = std::map<std::string, std::string>;  // only what differs from the defaults

enum class MirrorPhase : std::uint8_t { kCopying = 0, kPromoting = 1, kPromoted = 2 };  // never renumber

// It copies topics of another cluster. See docs/design/backup.md.
struct Mirror {
  Uuid id = {};
  std::string from = {};    // "host:port,host:port"
  std::string topics = {};  // an expression for whole names; empty means all
  std::string secret = {};  // the client's settings; only the puller reads them. Empty once it is promoted
  std::string source_cluster_id = {};  // empty until it is known
  std::int64_t bytes_per_second = 0;   // 0: unlimited
  std::int64_t created_ms = 0;         // by the wall clock of the proposer
  MirrorPhase phase = MirrorPhase::kCopying;
  std::int64_t attempt = 0;  // so many promotions were asked for
  std::string refusal = {};  // of the last one
  std::string exclude = {};  // an expression for names that get no copy; empty means none
  std::string only = {};     // an expression for the topics of the running promotion; empty means all
  friend bool operator==(const Mirror&, const Mirror&) = default;
};
using Mirrors = std::map<std::string, Mirror, std::less<>>;  // by name

// A mirror has made the topic. This stays after the promotion, and after the mirror's deletion.
struct Copy {
  Uuid mirror = {};
  TopicId source_id = {};
  bool is_promoted = false;
  std::string stop = {};  // the puller's word for the cause; empty while the copy follows its source
  std::string stop_reason = {};
  std::set<std::int32_t> stopped_partitions = {};  // empty: a stop is for the whole topic
  std::vector<TopicId> earlier_ids = {};           // the lineage() of the source, if that was a copy too
  bool is_forced =
      false;  // its promotion was forced, so its partitions skip the offsets that the source may have used

  // The other ids that dead letters may have for this topic, the newest first.
  std::vector<TopicId> lineage() const;
  bool has_ended() const { return !stop.empty() && stopped_partitions.empty(); }
  bool follows(std::int32_t partition) const {
    return !has_ended() && !stopped_partitions.contains(partition);
  }
  friend bool operator==(const Copy&, const Copy&) = default;
};

struct Topic {
  TopicId id;
  std::string name;
  Configs configs;
  SharedList<PartitionInfo> partitions;  // by partition number
  std::optional<Copy> copy = {};
  std::uint32_t partitioner_changes = 0;  // of a topic with several partitions; see note_partitioner()

  // It rises whenever a key or a token may lead to another partition.
  std::size_t routing() const { return partitions.size() + partitioner_changes; }
  bool is_copy() const { return copy && !copy->is_promoted; }  // then it refuses all writes
  friend bool operator==(const Topic&, const Topic&) = default;
};

// A share group reads a topic. Each partition of the topic then has a window of the group, or gets one.
struct GroupSubscription {
  std::int32_t partitions = 0;  // that the topic had then; the group reads later ones from their start
  std::int64_t since_ms = 0;    // by the wall clock of the proposer
  friend bool operator==(const GroupSubscription&, const GroupSubscription&) = default;
};
// A queue's own group reads all partitions from their start, so its hold needs no time. It has one of these two values.
inline constexpr GroupSubscription kHoldOfNewQueue{};
inline constexpr GroupSubscription kHoldOfGrownQueue{.since_ms = 1};
using GroupSubscriptions = std::map<std::string, GroupSubscription, std::less<>>;  // by group

// A user signs requests of SQS with it. The secret is stored as it is, because a signature is checked by making it again.
struct AccessKey {
  std::string user = {};
  std::string secret = {};
  std::int64_t created_ms = 0;  // by the wall clock of the proposer
  friend bool operator==(const AccessKey&, const AccessKey&) = default;
};
using AccessKeys = std::map<std::string, AccessKey, std::less<>>;  // by id

struct ProducerIdBlock {
  ProducerId first = kNoProducer;
  std::int32_t count = 0;
  friend bool operator==(const ProducerIdBlock&, const ProducerIdBlock&) = default;
};

// Values are part of snapshots (results of remembered commands): never renumber. In brackets, the Kafka
// error.
enum class Error : std::uint8_t {
  kNone = 0,
  kClusterIdSet = 1,        // the cluster has an id already
  kNodeIdInUse = 2,         // registered with another peer address (101)
  kPeerAddressInUse = 3,    // another node registered with this peer address, seed slot or data folder (101)
  kInvalidNode = 4,         // negative id, no address, too long (119)
  kUnknownNode = 5,         // not registered (102)
  kInvalidName = 6,         // of a topic (17)
  kCollides = 7,            // differs from an existing topic only by '.' and '_' (17)
  kTopicExists = 8,         // (36)
  kUnknownTopic = 9,        // (3, or 100 when asked for by id)
  kInvalidPartitions = 10,  // none, too many, or not what the topic has (37)
  kInvalidReplicationFactor = 11,  // none, or more than there are nodes (38)
  kInvalidAssignment = 12,         // a replica twice, an unknown node, uneven lists (39)
  kInvalidConfig = 13,             // unknown setting or value (40); too many or too long
  kInvalidRequest = 14,            // a zero topic id or one in use, a count out of range (42)
  kLimit = 15,                     // the cluster's bound on nodes or partitions is reached (44)
  kNoReassignment = 16,            // none is under way, or another one by now (85)
  kUnknownUser = 17,               // no credential of this mechanism (91)
  kInvalidCredential = 18,         // of a user: no name, too long (93)
  kNodeInUse = 19,                 // partitions have replicas on the node (42)
  kInvalidAcl = 20,                // no name, no user, too long (42)
  kNotAsExpected = 21,             // another change of a setting came first (95)
  kOvertaken = 22,                 // the partition or a broker has changed since the move was planned (60)
  kFolderRetired = 25,             // the data folder was removed or replaced (42)
  kScheduleExists = 29,            // with another queue, other times or another value (92)
  kUnknownSchedule = 30,           // (91)
  kTooManySchedules = 31,          // (44)
  kUnknownMirror = 33,             // (91)
  kMirrorExists = 34,              // (36)
  kIsCopy = 35,                    // the topic is a copy, or the mirror has some (44)
  kPromoted = 36,                  // the mirror is (44)
  kOtherSource = 37,               // not the mirror's source cluster, or the own one (104)
};
const char* to_string(Error error);

}  // namespace kontiki::metadata
