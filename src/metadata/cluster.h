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
#include "metadata/changes.h"
#include "metadata/command.h"
#include "metadata/kept_seeds.h"
#include "metadata/link_index.h"
#include "metadata/outcomes.h"
#include "metadata/partition_index.h"
#include "metadata/prepared_entry.h"
#include "metadata/security/quota_table.h"
#include "metadata/security/users.h"
#include "metadata/settings/group_config_table.h"
#include "metadata/subscription_table.h"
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
#include <vector>

namespace kontiki::metadata {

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
  const std::vector<KeptSeed>& seeds() const { return seeds_.all(); }
  // No broker has ever registered for this one of seeds().
  bool is_vacant(std::int32_t seed_slot) const { return seeds_.is_vacant(seed_slot); }
  // The number of seeds(), or that of the brokers once they are fewer.
  std::size_t founders() const { return seeds_.founders(nodes_); }
  const std::deque<RetiredFolder>& retired_folders() const { return seeds_.retired(); }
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
  const std::map<std::string, ScramCredentials, std::less<>>& users() const { return users_.all(); }
  const AccessKeys& access_keys() const { return users_.access_keys(); }
  const Mirrors& mirrors() const { return mirrors_; }
  const Mirror* mirror(const Uuid& id) const;
  const Acls& acls() const { return acls_; }
  const Quotas& quotas() const { return quotas_.all(); }
  const Registry& registry() const { return registry_.get(); }
  const Schedules& schedules() const { return schedules_; }
  const Tiering& tiering() const { return tiering_; }
  // It looks at every topic.
  bool has_tiered_topics() const;
  // The feature level; see levels.h.
  std::uint32_t level() const { return level_; }
  // Settings of share groups, by group; without those that have none of their own.
  const std::map<std::string, Configs, std::less<>>& group_configs() const { return group_configs_.all(); }
  const Configs& configs_of_group(std::string_view group) const { return group_configs_.of(group); }
  // These share groups read the topic.
  const GroupSubscriptions& subscriptions_of(const TopicId& id) const { return subscriptions_.of(id); }
  bool holds_any_topic(std::string_view group) const { return subscriptions_.has_group(group); }
  // The share group had settings at its deletion. Since then it has neither got a setting nor read a topic.
  bool is_deleted_group(std::string_view group) const { return group_configs_.deleted().contains(group); }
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
  std::optional<Outcome> outcome(const Uuid& token) const { return outcomes_.find(token); }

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
  Error check_command(const ChangeSchedule& command) const;
  Error check_command(const RemoveNode& command) const;
  Error check_command(const ChangeSchemas& command) const;
  Error check_command(const KeepSeeds& command) const { return seeds_.check(command, level_); }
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
  void execute(const ChangeSchedule& command, ApplyResult& result);
  void execute(const RemoveNode& command, ApplyResult& result);
  void execute(const ChangeSchemas& command, ApplyResult& result);
  void execute(const KeepSeeds& command, ApplyResult& result) { seeds_.keep(command, nodes_, result); }
  void execute(const ChangeAcls& command, ApplyResult& result);
  void execute(const RaiseLevel& command, ApplyResult& result);
  void execute(const SetGroupConfigs& command, ApplyResult&) { group_configs_.set(command, links_); }
  void execute(const SetBrokerConfigs& command, ApplyResult& result);
  void execute(const HoldTopic& command, ApplyResult& result);
  void execute(const ReleaseTopics& command, ApplyResult& result);
  void execute(const MakeQueue& command, const PreparedEntry& entry, ApplyResult& result);
  void add_hold(const std::string& group, const TopicId& id, const GroupSubscription& hold,
                ApplyResult& result);
  void follow_era(Term term);                       // recovery.cc
  void tell_registry(const ChangeMirror& command);  // before the mirror changes
  PartitionInfo& reassign(const TopicId& id, std::int32_t partition, const Replicas& target,
                          ApplyResult& result);
  std::size_t racks_of(const Replicas& replicas) const;

  const PartitionInfo* partition(const TopicId& id, std::int32_t partition) const;
  PartitionInfo& partition_for_change(const TopicId& id, std::int32_t partition);
  Topic& topic_for_change(const TopicId& id);
  void add_partitions(Topic& topic, const PreparedEntry& entry);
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
  bool read_users_and_endpoints(ByteReader& in);
  bool has_mirror_state() const;
  void write_mirrors(ByteWriter& out) const;
  bool read_mirrors(ByteReader& in);
  bool has_mirror_selections() const;
  void write_mirror_selections(ByteWriter& out) const;
  bool read_mirror_selections(ByteReader& in);
  bool read_schedules(ByteReader& in);
  bool read_rules(ByteReader& in);
  bool read_level_and_group_configs(ByteReader& in);
  bool read_broker_configs(ByteReader& in);
  bool read_holds(ByteReader& in);
  bool has_healing_state() const;
  void write_healing(ByteWriter& out) const;
  bool read_healing(ByteReader& in);
  bool read_tiering(ByteReader& in);

  Index applied_;
  Uuid cluster_id_;
  std::map<NodeId, Node> nodes_;
  KeptSeeds seeds_;
  std::map<std::string, Topic, std::less<>> topics_;
  LogId next_log_id_{1};  // Invariant: above every group ever given.
  ProducerId next_producer_id_{0};
  Outcomes outcomes_;
  Users users_;
  Mirrors mirrors_;  // Invariant: each copy that is not promoted has its mirror; bounded by kMirrorsMax.
  Acls acls_;
  QuotaTable quotas_;
  Schedules schedules_;  // Invariant: the partition of each exists.
  std::uint32_t level_ = 0;
  GroupConfigTable group_configs_;
  SubscriptionTable subscriptions_;
  // Invariant: none is empty; each is of kAllBrokers or of a registered broker.
  std::map<NodeId, Configs> broker_configs_;
  std::set<NodeId> drained_;  // Invariant: each is registered.
  std::set<NodeId> gone_;     // Invariant: each is registered, and has no replica.
  bool knows_all_pins_ = false;
  HeldRegistry registry_;
  Tiering tiering_;

  // Derived from the above.
  std::unordered_map<TopicId, std::string> names_;           // topic id -> name
  std::unordered_map<std::string, std::string> collisions_;  // name with '.' as '_' -> name
  PartitionIndex places_;
  LinkIndex links_;
  std::map<NodeId, ReplicaCount> replica_counts_;
  std::set<LogId> reassigning_;
};

}  // namespace kontiki::metadata
