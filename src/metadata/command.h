// The commands of the metadata log's log (EntryKind::kCommand of group 0). Values; encoded by the broker
// that proposes or forwards one, decoded by Cluster::apply on every shard of every broker.
//
// Encoding, little-endian: u8 version (1), u8 kind, token (16 bytes), then the fields of the kind; nothing
// after them. Counts and lengths are checked against what is left before anything is allocated.
#pragma once

#include "base/limits.h"
#include "base/result.h"
#include "base/slice.h"
#include "metadata/mirrors.h"
#include "metadata/schedules.h"
#include "metadata/schemas/handles.h"
#include "metadata/security/acls.h"
#include "metadata/security/quotas.h"
#include "metadata/tiering.h"
#include "metadata/types.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace kontiki::metadata {

struct SetClusterId {
  Uuid id;
  friend bool operator==(const SetClusterId&, const SetClusterId&) = default;
};

// A node announces itself, at each start. The same node may come back with another Kafka address, rack or
// seed slot.
struct RegisterNode {
  Node node;
  // The addresses of all seeds, by slot; may be left out. A node whose peer address is not among them any
  // more may come back with another one, and takes no slot until then.
  std::vector<std::string> seeds = {};
  friend bool operator==(const RegisterNode&, const RegisterNode&) = default;
};

// From now on the seeds are these, for good, and a registration's own list and slot do not count. A node may register
// with any address and any folder that is not retired. That retires its folder before.
struct KeepSeeds {
  std::vector<std::string> addresses;  // by slot
  friend bool operator==(const KeepSeeds&, const KeepSeeds&) = default;
};

// The node is gone for good. Refused while a partition has a replica on it.
struct RemoveNode {
  NodeId node;
  friend bool operator==(const RemoveNode&, const RemoveNode&) = default;
};

struct CreateTopic {
  std::string name;
  TopicId id;
  Configs configs;                   // checked by the proposer (topic_configs.h), not by apply
  std::vector<Replicas> partitions;  // placed by the proposer (placement.h)
  bool is_by_hand = false;           // the client has chosen the replicas, which pins the partitions
  friend bool operator==(const CreateTopic&, const CreateTopic&) = default;
};

struct DeleteTopic {
  TopicId id;
  friend bool operator==(const DeleteTopic&, const DeleteTopic&) = default;
};

// Adds partitions after the `existing` ones; refused when the topic has another number by now.
struct CreatePartitions {
  TopicId id;
  std::int32_t existing = 0;
  std::vector<Replicas> added;
  bool is_by_hand = false;  // as in CreateTopic
  friend bool operator==(const CreatePartitions&, const CreatePartitions&) = default;
};

struct SetTopicConfigs {
  TopicId id;
  Configs set;
  std::vector<std::string> remove;  // back to the default; applied after `set`
  Configs expected = {};  // it applies only if these settings have these values; empty stands for unset too
  friend bool operator==(const SetTopicConfigs&, const SetTopicConfigs&) = default;
};

struct AllocateProducerIds {
  NodeId node;
  std::int32_t count = 0;
  friend bool operator==(const AllocateProducerIds&, const AllocateProducerIds&) = default;
};

// Starts the reassignment of a partition, or replaces the running one. An empty list cancels it.
struct ReassignPartition {
  TopicId id;
  std::int32_t partition = 0;
  Replicas target;
  bool is_by_hand =
      true;  // it pins the partition from kLevelOfHealing on; a move of `cluster spread` unpins it
  friend bool operator==(const ReassignPartition&, const ReassignPartition&) = default;
};

// A reassignment that the metadata's leader has planned. It applies only to the partition as the plan saw it, so it never
// overwrites an operator's. It changes the number of replicas only for the growth of placement/growth.h.
struct MoveReplicas {
  TopicId id;
  std::int32_t partition = 0;
  std::uint64_t reassignments = 0;  // expected: PartitionInfo::reassignments
  Replicas expected = {};           // PartitionInfo::target()
  Replicas target = {};
  Mover mover = Mover::kHealing;  // that of the running reassignment, if there is one
  friend bool operator==(const MoveReplicas&, const MoveReplicas&) = default;
};

// Sets or clears a mark of a registered broker: see Cluster::is_drained() and is_gone().
struct MarkBroker {
  enum class Mark : std::uint8_t { kDrained = 0, kGone = 1 };  // never renumber
  NodeId node;
  Mark mark = Mark::kDrained;
  bool is_set = true;
  friend bool operator==(const MarkBroker&, const MarkBroker&) = default;
};

// The partition's leader says that reassignment `number` is complete: its configuration is committed, and
// this was known in `term`.
struct FinishReassignment {
  TopicId id;
  std::int32_t partition = 0;
  std::uint64_t number = 0;
  Term term;
  friend bool operator==(const FinishReassignment&, const FinishReassignment&) = default;
};

// Gives a user credentials, and takes others away that are there. Who has none left is forgotten.
struct SetUserCredentials {
  std::string user;
  ScramCredentials set;
  std::vector<ScramMechanism> remove;
  friend bool operator==(const SetUserCredentials&, const SetUserCredentials&) = default;
};

// Changes the rules of who may do what. What is there already, or not there any more, is left as it is.
struct ChangeAcls {
  std::vector<Acl> add;
  std::vector<Acl> remove;
  friend bool operator==(const ChangeAcls&, const ChangeAcls&) = default;
};

// All registered brokers know this level. What needs it may be used from now on, and no broker may join that
// does not know it. Only then may the next command, and others that came with a level, be proposed.
struct RaiseLevel {
  std::uint32_t level = 0;
  friend bool operator==(const RaiseLevel&, const RaiseLevel&) = default;
};

// Settings of a share group, whether it is there or not.
struct SetGroupConfigs {
  std::string group;
  Configs set;                      // checked by the proposer (group_configs.h)
  std::vector<std::string> remove;  // back to the default; applied after `set`
  friend bool operator==(const SetGroupConfigs&, const SetGroupConfigs&) = default;
};

// The share group reads the topic from now on. It changes nothing if the group holds the topic already.
struct HoldTopic {
  std::string group;
  TopicId id;
  std::int64_t now_ms = 0;
  friend bool operator==(const HoldTopic&, const HoldTopic&) = default;
};

// The share group no longer reads these topics.
struct ReleaseTopics {
  std::string group;
  std::vector<TopicId> ids;  // none: the group is deleted
  friend bool operator==(const ReleaseTopics&, const ReleaseTopics&) = default;
};

// Adds or deletes an access key. The proposer checks that the user exists, since apply does not know those of --users.
struct SetAccessKey {
  std::string id;
  std::optional<AccessKey> key = {};  // none: delete it
  friend bool operator==(const SetAccessKey&, const SetAccessKey&) = default;
};

// Makes all parts of a queue, or none: its topic, the topic of its dead letters, and the holds of their groups.
struct MakeQueue {
  struct Hold {  // The group reads the topic from its first record, unless it holds the topic already.
    std::string group;
    TopicId id;
    friend bool operator==(const Hold&, const Hold&) = default;
  };
  std::vector<CreateTopic> created = {};      // the outcome has the id of the first; only that may be by hand
  std::vector<SetTopicConfigs> changed = {};  // topics that exist, each once; without `expected`
  std::vector<Hold> holds = {};
  std::uint16_t shards = 0;  // of the broker that proposes it, for queue_logs.h; 0: the logs follow `created`
  friend bool operator==(const MakeQueue&, const MakeQueue&) = default;
};

inline constexpr NodeId kAllBrokers = kNoNode;

// Settings of one registered broker, or the defaults of all brokers.
struct SetBrokerConfigs {
  NodeId node = kAllBrokers;
  Configs set;                      // checked by the proposer
  std::vector<std::string> remove;  // applied after `set`
  friend bool operator==(const SetBrokerConfigs&, const SetBrokerConfigs&) = default;
};

// The settings of a topic, a group or a broker after the command.
template <class SetConfigs>
Configs changed(Configs configs, const SetConfigs& command) {
  for (const auto& [name, value] : command.set) configs[name] = value;
  for (const std::string& name : command.remove) configs.erase(name);
  return configs;
}

// Whether a text is short enough for a command.
inline bool is_short_text(std::string_view text) {
  return text.size() <= limits::kMetadataTextBytesMax;
}

// Sets and removes values of quotas. The other values of an entity stay.
struct SetQuotas {
  static constexpr double kRemove = 0;  // in place of a value
  Quotas changes = {};
  friend bool operator==(const SetQuotas&, const SetQuotas&) = default;
};

using CommandBody =
    std::variant<SetClusterId, RegisterNode, CreateTopic, DeleteTopic, CreatePartitions, SetTopicConfigs,
                 AllocateProducerIds, ReassignPartition, FinishReassignment, SetUserCredentials, SetAccessKey,
                 RemoveNode, ChangeAcls, RaiseLevel, SetGroupConfigs, SetBrokerConfigs, HoldTopic,
                 ReleaseTopics, MakeQueue, MoveReplicas, MarkBroker, KeepSeeds, SetQuotas, ChangeMirror,
                 ChangeCopy, ChangeSchedule, NoteLineage, ChangeSchemas, NameBucket, ForgetTombstone>;

struct Command {
  Uuid token;  // of the request: a retry carries the same one and is applied once. Zero: not remembered
  CommandBody body;
  friend bool operator==(const Command&, const Command&) = default;
};

enum class DecodeError : std::uint8_t {
  kDamaged,  // cut, trailing or out of range
  kNewer,    // an unknown version or kind
};

Slice encode(const Command& command);
Result<Command, DecodeError> decode(Bytes bytes);

}  // namespace kontiki::metadata
