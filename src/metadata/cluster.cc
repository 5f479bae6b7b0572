#include "metadata/cluster.h"

#include "base/check.h"
#include "base/limits.h"
#include "metadata/names.h"
#include "metadata/placement/replica_lists.h"
#include "metadata/replay_levels.h"
#include "metadata/seeds.h"
#include "metadata/settings/queue_partitioners.h"

#include <algorithm>
#include <set>

namespace kontiki::metadata {
namespace {

constexpr std::int32_t kProducerIdsMax = 1'000'000;  // in one block

bool are_within_limits(const Configs& configs) {
  return configs.size() <= limits::kTopicConfigsMax &&
         std::all_of(configs.begin(), configs.end(), [](const auto& c) {
           return !c.first.empty() && is_short_text(c.first) && is_short_text(c.second);
         });
}

}  // namespace

// ---- queries --------------------------------------------------------------------------------------------

const Node* Cluster::node(NodeId id) const {
  const auto it = nodes_.find(id);
  return it == nodes_.end() ? nullptr : &it->second;
}

const Node* Cluster::node_at_slot(std::int32_t seed_slot) const {
  if (seed_slot < 0) return nullptr;
  const auto it = std::find_if(nodes_.begin(), nodes_.end(),
                               [&](const auto& n) { return n.second.seed_slot == seed_slot; });
  return it == nodes_.end() ? nullptr : &it->second;
}

const Topic* Cluster::topic(std::string_view name) const {
  const auto it = topics_.find(name);
  return it == topics_.end() ? nullptr : &it->second;
}

const Topic* Cluster::topic(const TopicId& id) const {
  const auto it = names_.find(id);
  return it == names_.end() ? nullptr : topic(it->second);
}

std::optional<PartitionRef> Cluster::partition(LogId log_id) const {
  const auto place = places_.find(log_id);
  if (!place) return std::nullopt;
  return PartitionRef{topic(place->topic), place->partition};
}

const PartitionInfo* Cluster::partition(std::string_view name, std::int32_t partition) const {
  const Topic* found = topic(name);
  if (found == nullptr || partition < 0) return nullptr;
  const auto number = static_cast<std::size_t>(partition);
  return number < found->partitions.size() ? &found->partitions[number] : nullptr;
}

const Configs& Cluster::configs_of_broker(NodeId node) const {
  static const Configs kNone;
  const auto it = broker_configs_.find(node);
  return it == broker_configs_.end() ? kNone : it->second;
}

// ---- the log --------------------------------------------------------------------------------------------

ApplyResult Cluster::apply(const PreparedEntry& entry) {
  CHECK(entry.index == applied_ + 1, "entries are applied in order, without gaps");
  applied_ = entry.index;
  ApplyResult result;
  const std::optional<Command>& command = entry.command;
  if (!command) follow_era(entry.term);
  if (!command) return result;
  result.token = command->token;
  if (const auto known = outcome(command->token)) {
    result.outcome = *known;
    result.repeated = true;
    return result;
  }
  const auto carry_out = [&](const auto& body) {
    if constexpr (requires { execute(body, entry, result); })
      execute(body, entry, result);
    else if constexpr (requires { users_.execute(body, result); })
      users_.execute(body, result);
    else if constexpr (requires { quotas_.execute(body, result); })
      quotas_.execute(body, result);
    else
      execute(body, result);
  };
  result.outcome.error = entry.error;
  if (result.outcome.error == Error::kNone) std::visit(carry_out, command->body);
  follow_era(entry.term);  // the command may have raised the level
  outcomes_.remember(command->token, result.outcome);
  return result;
}

Error Cluster::check(const CommandBody& command) const {
  const auto check_body = [&](const auto& body) {
    if constexpr (requires { users_.check(body, level_); })
      return users_.check(body, level_);
    else if constexpr (requires { quotas_.check(body, level_); })
      return quotas_.check(body, level_);
    else
      return check_command(body);
  };
  return std::visit(check_body, command);
}

// ---- cluster and nodes ----------------------------------------------------------------------------------

Error Cluster::check_command(const SetClusterId& command) const {
  if (command.id.is_zero()) return Error::kInvalidRequest;
  return cluster_id_.is_zero() ? Error::kNone : Error::kClusterIdSet;
}

void Cluster::execute(const SetClusterId& command, ApplyResult& result) {
  cluster_id_ = command.id;
  knows_all_pins_ = level_ >= kLevelOfHealing;
  result.changes.push_back(ClusterIdChanged{command.id});
}

Error Cluster::check_command(const RegisterNode& command) const {
  const Node& node = command.node;
  if (node.id < NodeId(0) || node.incarnation.is_zero() || node.seed_slot < kNoSlot)
    return Error::kInvalidNode;
  if (node.host.empty() || node.port == 0 || node.peer_address.empty()) return Error::kInvalidNode;
  if (!is_short_text(node.host) || !is_short_text(node.peer_address) || !is_short_text(node.rack))
    return Error::kInvalidNode;
  if (node.external &&
      (node.external->host.empty() || node.external->port == 0 || !is_short_text(node.external->host)))
    return Error::kInvalidNode;
  if (!seeds_.all().empty()) return seeds_.check_registration(node, nodes_);
  const std::vector<std::string>& seeds = command.seeds;
  if (!seeds.empty() && (node.seed_slot == kNoSlot || slot_among(seeds, node.peer_address) != node.seed_slot))
    return Error::kInvalidNode;
  for (const auto& [id, other] : nodes_) {
    // A slot is a position in the list that was given at the registration: in another list it is another one.
    const std::int32_t slot = seeds.empty() ? other.seed_slot : slot_among(seeds, other.peer_address);
    const bool same_address = other.peer_address == node.peer_address;
    if (id == node.id) {
      // With another data folder it is the node all the same: its disk was replaced. One that is no seed may
      // come from anywhere with its folder.
      const bool is_no_seed = node.seed_slot == kNoSlot && other.seed_slot == kNoSlot;
      const bool may_move = is_no_seed ? other.incarnation == node.incarnation
                                       : !seeds.empty() && (slot == kNoSlot || slot == node.seed_slot);
      if (!same_address && !may_move) return Error::kNodeIdInUse;
      continue;
    }
    const bool shares_slot = node.seed_slot != kNoSlot && slot == node.seed_slot;
    if (shares_slot || same_address || other.incarnation == node.incarnation) return Error::kPeerAddressInUse;
  }
  return nodes_.contains(node.id) || nodes_.size() < limits::kNodesMax ? Error::kNone : Error::kLimit;
}

void Cluster::execute(const RegisterNode& command, ApplyResult& result) {
  gone_.erase(command.node.id);
  const auto [it, is_new] = nodes_.try_emplace(command.node.id);
  Node node = command.node;
  const bool same_folder = !is_new && it->second.incarnation == node.incarnation;
  node.first_log_id = same_folder ? it->second.first_log_id : next_log_id_;
  if (!seeds_.all().empty())
    node.seed_slot = is_new ? seeds_.take_vacant_slot(node.id, node.peer_address) : it->second.seed_slot;
  if (!is_new && !same_folder) seeds_.retire(it->second.incarnation, false);
  if (it->second == node) return;
  it->second = node;
  result.changes.push_back(NodeChanged{command.node.id});
}

Error Cluster::check_command(const RemoveNode& command) const {
  if (!nodes_.contains(command.node)) return Error::kUnknownNode;
  return has_replicas_on(command.node) ? Error::kNodeInUse : Error::kNone;
}

void Cluster::execute(const RemoveNode& command, ApplyResult& result) {
  seeds_.retire(nodes_.at(command.node).incarnation, true);
  nodes_.erase(command.node);
  broker_configs_.erase(command.node);
  drained_.erase(command.node);
  gone_.erase(command.node);
  result.changes.push_back(NodeChanged{command.node});
}

Error Cluster::check_command(const AllocateProducerIds& command) const {
  if (!nodes_.contains(command.node)) return Error::kUnknownNode;
  if (command.count < 1 || command.count > kProducerIdsMax) return Error::kInvalidRequest;
  const bool are_used_up = next_producer_id_.value > std::numeric_limits<std::int64_t>::max() - command.count;
  return are_used_up ? Error::kLimit : Error::kNone;
}

void Cluster::execute(const AllocateProducerIds& command, ApplyResult& result) {
  result.outcome.producer_ids = {next_producer_id_, command.count};
  next_producer_id_ = next_producer_id_ + std::int64_t{command.count};
}

// ---- access rules ---------------------------------------------------------------------------------------

Error Cluster::check_command(const ChangeAcls& command) const {
  for (const Acl& acl : command.add)
    for (const std::string& text : {acl.principal, acl.name, acl.host})
      if (text.empty() || !is_short_text(text)) return Error::kInvalidAcl;
  // Some may be there already: who is so close to the limit takes away some first.
  return acls_.size() + command.add.size() <= limits::kAclsMax ? Error::kNone : Error::kLimit;
}

void Cluster::execute(const ChangeAcls& command, ApplyResult& result) {
  for (const Acl& acl : command.remove) acls_.remove(acl);
  for (const Acl& acl : command.add) acls_.add(acl);
  result.changes.emplace_back(AccessChanged{});
}

// ---- levels and share groups ----------------------------------------------------------------------------

Error Cluster::check_command(const RaiseLevel& command) const {
  return command.level > level_ ? Error::kNone : Error::kInvalidRequest;
}

void Cluster::execute(const RaiseLevel& command, ApplyResult& result) {
  // The producers of an older ordered queue may have any partitioner, and must go on working.
  if (level_ < kLevelOfQueuePartitioners && command.level >= kLevelOfQueuePartitioners)
    for (auto& [name, topic] : topics_) {
      if (partitioners_of_queue(topic.configs, topic.partitions.size()).empty()) continue;
      topic.configs[std::string(kQueuePartitioners)] = kAnyPartitioner;
      result.changes.emplace_back(ConfigChanged{topic.id});
    }
  level_ = command.level;
}

Error Cluster::check_command(const SetGroupConfigs& command) const {
  if (level_ < kLevelOfShareGroups || command.group.empty() || !is_short_text(command.group))
    return Error::kInvalidRequest;
  if (!are_within_limits(changed(configs_of_group(command.group), command))) return Error::kInvalidConfig;
  return command.set.empty() || group_configs_.has_room_for(command.group) ? Error::kNone : Error::kLimit;
}

Error Cluster::check_command(const SetBrokerConfigs& command) const {
  if (level_ < kLevelOfBrokerConfigs) return Error::kInvalidRequest;
  if (command.node != kAllBrokers && !nodes_.contains(command.node)) return Error::kUnknownNode;
  return are_within_limits(changed(configs_of_broker(command.node), command)) ? Error::kNone
                                                                              : Error::kInvalidConfig;
}

void Cluster::execute(const SetBrokerConfigs& command, ApplyResult& result) {
  Configs configs = changed(configs_of_broker(command.node), command);
  if (configs.empty())
    broker_configs_.erase(command.node);
  else
    broker_configs_[command.node] = std::move(configs);
  result.changes.emplace_back(BrokerConfigChanged{});
}

// ---- topics ---------------------------------------------------------------------------------------------

// `replication_factor` 0: any, the same for all.
Error Cluster::check_replicas(const std::vector<Replicas>& partitions, std::size_t replication_factor) const {
  if (partitions.empty()) return Error::kInvalidPartitions;
  if (replication_factor == 0) replication_factor = partitions.front().size();
  if (replication_factor == 0 || replication_factor > limits::kReplicasMax)
    return Error::kInvalidReplicationFactor;
  for (const Replicas& replicas : partitions) {
    if (replicas.size() != replication_factor || has_repeats(replicas)) return Error::kInvalidAssignment;
    for (const NodeId node : replicas)
      if (!nodes_.contains(node)) return Error::kInvalidAssignment;
  }
  return places_.size() + partitions.size() <= limits::kPartitionsMax ? Error::kNone : Error::kLimit;
}

Error Cluster::check_command(const CreateTopic& command) const {
  if (!is_valid_topic_name(command.name)) return Error::kInvalidName;
  if (topics_.contains(command.name)) return Error::kTopicExists;
  if (collisions_.contains(collision_key(command.name))) return Error::kCollides;
  if (command.id.is_zero() || names_.contains(command.id)) return Error::kInvalidRequest;
  if (command.is_by_hand && level_ < kLevelOfHealing) return Error::kInvalidRequest;
  if (!are_within_limits(command.configs) || !allows_tiering({}, command.configs))
    return Error::kInvalidConfig;
  if (command.partitions.size() > limits::kPartitionsPerTopicMax) return Error::kInvalidPartitions;
  return check_replicas(command.partitions, 0);
}

void Cluster::execute(const CreateTopic& command, const PreparedEntry& entry, ApplyResult& result) {
  Topic& topic = topics_[command.name];
  topic = {.id = command.id, .name = command.name, .configs = command.configs, .partitions = {}};
  add_partitions(topic, entry);
  index_names(topic);
  result.outcome.topic_id = topic.id;
  result.changes.push_back(TopicCreated{topic.id});
}

Error Cluster::check_command(const DeleteTopic& command) const {
  const Topic* found = topic(command.id);
  if (found == nullptr) return Error::kUnknownTopic;
  const bool has_room = tiering_.tombstones.size() < Tiering::kTombstonesMax;
  return has_room || !leaves_tombstone(*found) ? Error::kNone : Error::kLimit;
}

Error Cluster::check_command(const CreatePartitions& command) const {
  const Topic* found = topic(command.id);
  return found != nullptr && found->is_copy() ? Error::kIsCopy : check_growth(command);
}

Error Cluster::check_growth(const CreatePartitions& command) const {
  const Topic* found = topic(command.id);
  if (found == nullptr) return Error::kUnknownTopic;
  if (command.is_by_hand && level_ < kLevelOfHealing) return Error::kInvalidRequest;
  const std::size_t existing = found->partitions.size();
  if (command.existing < 0 || static_cast<std::size_t>(command.existing) != existing)
    return Error::kInvalidPartitions;
  if (existing + command.added.size() > limits::kPartitionsPerTopicMax) return Error::kInvalidPartitions;
  return check_replicas(command.added, found->partitions.front().target().size());
}

void Cluster::execute(const CreatePartitions& command, const PreparedEntry& entry, ApplyResult& result) {
  add_partitions(topic_for_change(command.id), entry);
  result.changes.push_back(PartitionsAdded{command.id, command.existing});
}

Error Cluster::check_command(const SetTopicConfigs& command) const {
  const Topic* found = topic(command.id);
  if (found == nullptr) return Error::kUnknownTopic;
  if (!command.expected.empty() && level_ < kLevelOfExpectedConfigs) return Error::kInvalidRequest;
  for (const auto& [name, value] : command.expected) {
    const auto stored = found->configs.find(name);
    if (stored == found->configs.end() ? !value.empty() : stored->second != value)
      return Error::kNotAsExpected;
  }
  const Configs after = changed(found->configs, command);
  return are_within_limits(after) && allows_tiering(found->configs, after) ? Error::kNone
                                                                           : Error::kInvalidConfig;
}

void Cluster::execute(const SetTopicConfigs& command, ApplyResult& result) {
  Topic& topic = topic_for_change(command.id);
  Configs configs = changed(topic.configs, command);
  if (configs == topic.configs) return;
  links_.change_topic(topic.name, topic.configs, configs);
  note_partitioner(topic, configs);
  topic.configs = std::move(configs);
  result.changes.push_back(ConfigChanged{command.id});
}

Topic& Cluster::topic_for_change(const TopicId& id) {
  return topics_.find(names_.at(id))->second;
}

void Cluster::add_partitions(Topic& topic, const PreparedEntry& entry) {
  const std::size_t before = topic.partitions.size();
  if (before > 0 && level_ >= kLevelOfGrownQueues) subscriptions_.note_growth(topic);
  topic.partitions = entry.partitions.at(topic.id);
  for (std::size_t from = before, to = before + 1; from < topic.partitions.size(); from = to++) {
    const LogId first = topic.partitions[from].log_id;
    while (to < topic.partitions.size() && topic.partitions[to].log_id.value == first.value + (to - from))
      ++to;
    // The dead letters of a queue may have a log before its partitions, or between them.
    CHECK(first <= next_log_id_ + 1 && !places_.find(first),
          "an entry is prepared by a copy with the same state");
    places_.add(first, to - from, {topic.id, static_cast<std::int32_t>(from)});
    next_log_id_ = std::max(next_log_id_, LogId(first.value + (to - from)));
  }
  for (std::size_t i = before; i < topic.partitions.size(); ++i) count_replicas(topic.partitions[i], 1);
  for (std::size_t i = before; i < topic.partitions.size(); ++i)
    if (topic.partitions[i].reassignment) reassigning_.insert(topic.partitions[i].log_id);
  for (std::size_t i = before; i < topic.partitions.size() && !gone_.empty(); ++i)
    for (const NodeId node : topic.partitions[i].replicas) gone_.erase(node);
}

void Cluster::index_names(const Topic& topic) {
  names_[topic.id] = topic.name;
  links_.change_topic(topic.name, {}, topic.configs);
  collisions_[collision_key(topic.name)] = topic.name;
}

}  // namespace kontiki::metadata
