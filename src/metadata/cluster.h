// Cluster: the metadata of the whole cluster (nodes, topics, their settings and placement) as a pure state
// machine, the one of raft log 0. A function of the applied log entries and of nothing else. Every shard of
// every broker owns a copy, applies the same entries to it and reads it without asking anyone. The copies
// of one broker share the lists of partitions.
//
// Pointers and references into it are valid until the next apply() or restore().
#pragma once

#include "base/bytes_io.h"
#include "base/result.h"
#include "base/saved_state.h"
#include "base/slice.h"
#include "metadata/command.h"
#include "metadata/link_index.h"
#include "metadata/partition_index.h"
#include "metadata/prepared_entry.h"
#include "metadata/types.h"
#include "model/entry.h"

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <variant>
#include <vector>

namespace kontiki::metadata {

// ---- what an applied entry changed, for the broker to follow (create, remove and configure groups) ----

struct ClusterIdChanged {
  Uuid id;
  friend bool operator==(const ClusterIdChanged&, const ClusterIdChanged&) = default;
};
struct NodeChanged {  // new, with another address, or gone
  NodeId node;
  friend bool operator==(const NodeChanged&, const NodeChanged&) = default;
};
struct TopicCreated {
  TopicId id;
  friend bool operator==(const TopicCreated&, const TopicCreated&) = default;
};
struct TopicDeleted {
  Topic topic;  // as it was
  friend bool operator==(const TopicDeleted&, const TopicDeleted&) = default;
};
struct PartitionsAdded {
  TopicId id;
  std::int32_t first = 0;  // the new ones are [first, size of the topic)
  friend bool operator==(const PartitionsAdded&, const PartitionsAdded&) = default;
};
struct ConfigChanged {
  TopicId id;
  friend bool operator==(const ConfigChanged&, const ConfigChanged&) = default;
};
struct ReplicasChanged {  // of one partition, or their reassignment
  TopicId id;
  std::int32_t partition = 0;
  friend bool operator==(const ReplicasChanged&, const ReplicasChanged&) = default;
};
struct BrokerConfigChanged {
  friend bool operator==(const BrokerConfigChanged&, const BrokerConfigChanged&) = default;
};
struct TopicHeld {
  TopicId id;
  std::string group;
  friend bool operator==(const TopicHeld&, const TopicHeld&) = default;
};
struct ScheduleChanged {  // created, deleted, paused or resumed
  LogId partition;
  Index id;
  friend bool operator==(const ScheduleChanged&, const ScheduleChanged&) = default;
};
struct AccessChanged {  // the access rules, or a user was deleted
  friend bool operator==(const AccessChanged&, const AccessChanged&) = default;
};
using Change =
    std::variant<ClusterIdChanged, NodeChanged, TopicCreated, TopicDeleted, PartitionsAdded, ConfigChanged,
                 ReplicasChanged, BrokerConfigChanged, TopicHeld, AccessChanged, ScheduleChanged>;

// The answer to a command; remembered for its token.
struct Outcome {
  Error error = Error::kNone;
  TopicId topic_id;              // CreateTopic, when it succeeded
  ProducerIdBlock producer_ids;  // AllocateProducerIds
  friend bool operator==(const Outcome&, const Outcome&) = default;
};

struct ApplyResult {
  Uuid token;  // zero for entries that are no command
  Outcome outcome;
  bool repeated = false;        // the token was seen before: the old outcome, nothing changed
  std::vector<Change> changes;  // empty when refused or repeated
};

struct Recovery;

// Where a group belongs.
struct PartitionRef {
  const Topic* topic = nullptr;
  std::int32_t partition = 0;
  const PartitionInfo& info() const { return topic->partitions[static_cast<std::size_t>(partition)]; }
};

class Cluster {
 public:
  // The next entry of the log, without gaps (a violation is a programmer's error). A command that this
  // program does not understand ends the process (Reason::kDataMismatch): to skip what others apply is to
  // diverge.
  ApplyResult apply(const Entry& entry) { return apply(prepare(entry)); }
  // The same in two steps. Every copy that has applied the same entries as this one can take the second.
  PreparedEntry prepare(const Entry& entry) const;
  ApplyResult apply(const PreparedEntry& entry);
  // What apply() would answer to this command now; changes nothing. For validate_only and early refusals.
  // It leaves out broken_link(), for which a proposer has a sentence.
  Error check(const CommandBody& command) const;

  // ---- queries ----
  Index applied() const { return applied_; }
  const Uuid& cluster_id() const { return cluster_id_; }  // zero until set
  const std::map<NodeId, Node>& nodes() const { return nodes_; }
  const Node* node(NodeId id) const;
  const Node* node_at_slot(std::int32_t seed_slot) const;
  // The list that founded the cluster, by slot. Empty before KeepSeeds.
  const std::vector<KeptSeed>& seeds() const { return seeds_; }
  bool is_vacant(std::int32_t seed_slot) const;  // no broker has ever registered for this one of seeds()
  // The number of seeds(), or that of the brokers once they are fewer.
  std::size_t founders() const;
  const std::deque<RetiredFolder>& retired_folders() const { return retired_; }
  const std::map<std::string, Topic, std::less<>>& topics() const { return topics_; }  // by name
  const Topic* topic(std::string_view name) const;
  const Topic* topic(const TopicId& id) const;
  std::optional<PartitionRef> partition(LogId log_id) const;
  const PartitionInfo* partition(std::string_view topic, std::int32_t partition) const;
  // Partitions with a running reassignment.
  const std::set<LogId>& reassigning() const { return reassigning_; }
  bool has_replicas_on(NodeId node) const;  // looks at every partition
  // `cluster spread --without` has emptied the broker. It gets a replica only if no other broker can take it.
  bool is_drained(NodeId node) const { return drained_.contains(node); }
  // The broker is dead, and holds no replica and no vote. It counts again once it registers or gets a replica.
  bool is_gone(NodeId node) const { return gone_.contains(node); }
  // The cluster was founded at kLevelOfHealing or later, so it knows all partitions that were placed by hand.
  bool knows_all_pins() const { return knows_all_pins_; }
  // Who clients may log in as, beside those that each broker is told of at its start.
  const std::map<std::string, ScramCredentials, std::less<>>& users() const { return users_; }
  const AccessKeys& access_keys() const { return access_keys_; }
  const Mirrors& mirrors() const { return mirrors_; }
  const Mirror* mirror(const Uuid& id) const;
  const Acls& acls() const { return acls_; }
  const Quotas& quotas() const { return quotas_; }
  const Registry& registry() const { return registry_.get(); }
  const Schedules& schedules() const { return schedules_; }
  const Tiering& tiering() const { return tiering_; }
  // It looks at every topic.
  bool has_tiered_topics() const;
  // What all registered brokers know; see kLevelOfShareGroups.
  std::uint32_t level() const { return level_; }
  // Settings of share groups, by group; without those that have none of their own.
  const std::map<std::string, Configs, std::less<>>& group_configs() const { return group_configs_; }
  const Configs& configs_of_group(std::string_view group) const;
  const GroupSubscriptions& subscriptions_of(
      const TopicId& id) const;  // the share groups that read the topic
  bool holds_any_topic(std::string_view group) const;
  // The share group had settings at its deletion. Since then it has neither got a setting nor read a topic.
  bool is_deleted_group(std::string_view group) const { return deleted_groups_.contains(group); }
  bool has_grown(const Topic& queue) const;  // it got more partitions at some time since kLevelOfGrownQueues
  const LinkIndex& links() const { return links_; }
  struct ReplicaCount {
    std::int64_t all = 0;
    std::int64_t preferred = 0;  // as the leader
    friend bool operator==(const ReplicaCount&, const ReplicaCount&) = default;
  };
  const std::map<NodeId, ReplicaCount>& replica_counts() const { return replica_counts_; }  // none is 0
  const Configs& configs_of_broker(NodeId node) const;            // or of kAllBrokers
  std::size_t partition_count() const { return places_.size(); }  // of all topics
  LogId next_log_id() const { return next_log_id_; }
  ProducerId next_producer_id() const { return next_producer_id_; }
  // The outcome of a command that was applied with this token, while it is remembered.
  std::optional<Outcome> outcome(const Uuid& token) const;

  // For stopped brokers, and for a new era: see recovery.h.
  void recover(const Recovery& recovery);

  // ---- snapshot ----
  // The whole state, with a version and a CRC. Format: docs/format/metadata-snapshot.md.
  Slice snapshot() const;
  // Replaces the whole state; on an error nothing is changed.
  Result<void, RestoreError> restore(Bytes snapshot);

  friend bool operator==(const Cluster&, const Cluster&) = default;

 private:
  Error check_command(const SetClusterId& command) const;
  Error check_command(const RegisterNode& command) const;
  Error check_command(const CreateTopic& command) const;
  Error check_command(const DeleteTopic& command) const;
  Error check_command(const CreatePartitions& command) const;
  Error check_growth(const CreatePartitions& command) const;
  Error check_command(const ChangeMirror& command) const;
  Error check_command(const ChangeCopy& command) const;
  Error check_command(const SetTopicConfigs& command) const;
  Error check_command(const AllocateProducerIds& command) const;
  Error check_command(const ReassignPartition& command) const;
  Error check_command(const MoveReplicas& command) const;
  Error check_command(const MarkBroker& command) const;
  Error check_command(const FinishReassignment& command) const;
  Error check_command(const SetUserCredentials& command) const;
  Error check_command(const SetAccessKey& command) const;
  Error check_command(const SetQuotas& command) const;
  Error check_command(const ChangeSchedule& command) const;
  Error check_command(const RemoveNode& command) const;
  Error check_command(const ChangeSchemas& command) const;
  Error check_command(const KeepSeeds& command) const;
  Error check_among_kept_seeds(const Node& node) const;
  Error check_command(const ChangeAcls& command) const;
  Error check_command(const RaiseLevel& command) const;
  Error check_command(const SetGroupConfigs& command) const;
  Error check_command(const SetBrokerConfigs& command) const;
  Error check_command(const HoldTopic& command) const;
  Error check_command(const ReleaseTopics& command) const;
  Error check_command(const MakeQueue& command) const;
  Error check_command(const NoteLineage& command) const;
  Error check_command(const NameBucket& command) const;
  Error check_command(const ForgetTombstone& command) const;
  bool allows_tiering(const Configs& before, const Configs& after) const;
  bool leaves_tombstone(const Topic& deleted) const;
  Error check_replicas(const std::vector<Replicas>& partitions, std::size_t replication_factor) const;

  // Carry out a command that check_command() has passed.
  void execute(const SetClusterId& command, ApplyResult& result);
  void execute(const RegisterNode& command, ApplyResult& result);
  void execute(const CreateTopic& command, const PreparedEntry& entry, ApplyResult& result);
  void execute(const DeleteTopic& command, ApplyResult& result);
  void execute(const NoteLineage& command, ApplyResult& result);
  void execute(const NameBucket& command, ApplyResult& result);
  void execute(const ForgetTombstone& command, ApplyResult& result);
  void execute(const CreatePartitions& command, const PreparedEntry& entry, ApplyResult& result);
  void execute(const ChangeMirror& command, ApplyResult& result);
  void execute(const ChangeCopy& command, const PreparedEntry& entry, ApplyResult& result);
  void execute(const SetTopicConfigs& command, ApplyResult& result);
  void execute(const AllocateProducerIds& command, ApplyResult& result);
  void execute(const ReassignPartition& command, ApplyResult& result);
  void execute(const MoveReplicas& command, ApplyResult& result);
  void execute(const MarkBroker& command, ApplyResult& result);
  void execute(const FinishReassignment& command, ApplyResult& result);
  void execute(const SetUserCredentials& command, ApplyResult& result);
  void execute(const SetAccessKey& command, ApplyResult& result);
  void execute(const SetQuotas& command, ApplyResult& result);
  void execute(const ChangeSchedule& command, ApplyResult& result);
  void execute(const RemoveNode& command, ApplyResult& result);
  void execute(const ChangeSchemas& command, ApplyResult& result);
  void execute(const KeepSeeds& command, ApplyResult& result);
  void execute(const ChangeAcls& command, ApplyResult& result);
  void execute(const RaiseLevel& command, ApplyResult& result);
  void execute(const SetGroupConfigs& command, ApplyResult& result);
  void execute(const SetBrokerConfigs& command, ApplyResult& result);
  void execute(const HoldTopic& command, ApplyResult& result);
  void execute(const ReleaseTopics& command, ApplyResult& result);
  void execute(const MakeQueue& command, const PreparedEntry& entry, ApplyResult& result);
  void note_growth(const Topic& topic);
  void add_hold(const std::string& group, const TopicId& id, const GroupSubscription& hold,
                ApplyResult& result);
  void forget_oldest_deleted_group();
  void follow_era(Term term);                                                   // recovery.cc
  void tell_registry(const ChangeMirror& command);                              // before the mirror changes
  std::int32_t take_vacant_slot(NodeId broker, std::string_view peer_address);  // or kNoSlot
  void retire(const Uuid& folder, bool is_removed);
  PartitionInfo& reassign(const TopicId& id, std::int32_t partition, const Replicas& target,
                          ApplyResult& result);
  std::size_t racks_of(const Replicas& replicas) const;

  const PartitionInfo* partition(const TopicId& id, std::int32_t partition) const;
  PartitionInfo& partition_for_change(const TopicId& id, std::int32_t partition);
  Topic& topic_for_change(const TopicId& id);
  void add_partitions(Topic& topic, const PreparedEntry& entry);
  void remember(const Uuid& token, const Outcome& outcome);
  void index_names(const Topic& topic);
  void count_replicas(const PartitionInfo& info, int step);
  void set_replicas(PartitionInfo& info, Replicas replicas);
  std::map<TopicId, std::vector<TopicId>> lineages() const;
  bool read_lineages(ByteReader& in);
  // topic_history.cc
  void note_partitioner(Topic& topic, const Configs& next) const;
  bool has_topic_history() const;
  void write_topic_history(ByteWriter& out) const;
  bool read_topic_history(ByteReader& in);
  std::uint16_t needed_version() const;
  void write_state(ByteWriter& out) const;
  // False, and an unspecified value, on bytes that write_state() does not make.
  bool read_state(ByteReader& in, std::uint16_t version);
  bool read_nodes(ByteReader& in);
  bool read_topics(ByteReader& in);
  bool read_tokens(ByteReader& in);
  bool read_users_and_endpoints(ByteReader& in);
  bool has_mirror_state() const;
  void write_mirrors(ByteWriter& out) const;
  bool read_mirrors(ByteReader& in);
  bool has_mirror_selections() const;
  void write_mirror_selections(ByteWriter& out) const;
  bool read_mirror_selections(ByteReader& in);
  bool read_stored_quotas(ByteReader& in);
  bool read_schedules(ByteReader& in);
  bool read_rules(ByteReader& in);
  bool read_level_and_group_configs(ByteReader& in);
  bool read_broker_configs(ByteReader& in);
  void write_holds(ByteWriter& out) const;
  bool read_holds(ByteReader& in);
  bool read_seeds(ByteReader& in);
  bool has_healing_state() const;
  void write_healing(ByteWriter& out) const;
  bool read_healing(ByteReader& in);
  bool read_tiering(ByteReader& in);

  Index applied_;
  Uuid cluster_id_;
  std::map<NodeId, Node> nodes_;
  std::vector<KeptSeed> seeds_;        // Invariant: unless it is empty, a node's seed slot names that node.
  std::deque<RetiredFolder> retired_;  // oldest first; bounded by kRetiredFoldersMax
  std::map<std::string, Topic, std::less<>> topics_;
  LogId next_log_id_{1};  // Invariant: above every group ever given.
  ProducerId next_producer_id_{0};
  std::deque<Uuid> tokens_;  // oldest first; bounded by limits::kMetadataTokensRemembered
  std::map<std::string, ScramCredentials, std::less<>>
      users_;               // each with at least one; bounded by kUsersMax
  AccessKeys access_keys_;  // bounded by kAccessKeysMax
  Mirrors mirrors_;  // Invariant: each copy that is not promoted has its mirror; bounded by kMirrorsMax.
  Acls acls_;
  Quotas quotas_;        // Invariant: each has a value; bounded by kQuotasMax.
  Schedules schedules_;  // Invariant: the partition of each exists.
  std::uint32_t level_ = 0;
  // Invariant: none is without any; bounded by kGroupsWithConfigsMax.
  std::map<std::string, Configs, std::less<>> group_configs_;
  // Invariant: none is empty; each is of kAllBrokers or of a registered broker.
  std::map<NodeId, Configs> broker_configs_;
  std::map<TopicId, GroupSubscriptions> holds_;  // Invariant: none is empty; each is of a topic that exists.
  // Deleted groups that have settings, with the index of their deletion. Their settings make room for those
  // of other groups.
  std::map<std::string, Index, std::less<>> deleted_groups_;
  std::set<NodeId> drained_;  // Invariant: each is registered.
  std::set<NodeId> gone_;     // Invariant: each is registered, and has no replica.
  bool knows_all_pins_ = false;
  HeldRegistry registry_;
  Tiering tiering_;

  // Derived from the above.
  std::unordered_map<Uuid, Outcome> outcomes_;               // of tokens_
  std::unordered_map<TopicId, std::string> names_;           // topic id -> name
  std::unordered_map<std::string, std::string> collisions_;  // name with '.' as '_' -> name
  PartitionIndex places_;
  LinkIndex links_;
  std::map<NodeId, ReplicaCount> replica_counts_;
  std::set<std::pair<std::string, TopicId>> holds_by_group_;
  std::set<LogId> reassigning_;
  std::size_t hold_count_ = 0;  // bounded by kGroupSubscriptionsMax
};

}  // namespace kontiki::metadata
