// ShardBroker: its copy of the metadata, and the partitions that follow from it.
//
// While the log is replayed at start nothing follows from it: it tells of the past. A topic that is created
// in it may be deleted further on; a replica that is removed in it may have been added again, and has data
// that must not be deleted; one that was added again, empty, must not vote as what it was before. Once
// everything that was committed before the start is applied (metadata_caught_up), all partitions that are
// there are started, and what the store has beyond them is deleted.

#include "base/log.h"
#include "broker/admin/topic_plan.h"
#include "broker/cluster/cluster_node.h"
#include "broker/queue/schedules/scheduler.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/coordinator_host.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/transaction_host.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/shard_partitions.h"
#include "broker/shard_broker.h"
#include "metadata/names.h"
#include "metadata/replay_levels.h"
#include "metadata/result_topics.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

Configuration configuration_of(const metadata::PartitionInfo& info) {
  Configuration configuration{.voters = info.founders, .outgoing = {}, .learners = {}};
  std::sort(configuration.voters.begin(), configuration.voters.end());
  return configuration;
}

multiraft::Membership membership_of(const metadata::PartitionInfo& info, NodeId node) {
  const metadata::Membership* membership = info.membership(node);
  return membership == nullptr ? multiraft::Membership{}
                               : multiraft::Membership{membership->since, membership->term};
}

// The partition has been reassigned away and back since. Its leader learns that before this broker does, and
// may count on the replica. This broker acts on the later reassignment when it arrives here.
bool is_ahead(ReplicaHost& replica, const metadata::PartitionInfo& info) {
  return replica.replica() != nullptr && replica.replica()->core().configuration().epoch > info.reassignments;
}

constexpr std::int64_t kLeavingRetryUs = 10'000;
constexpr std::int64_t kUnreadableRetryUs = 1'000'000;  // the disk could not read just now

}  // namespace

void ShardBroker::apply_metadata(const metadata::PreparedEntry& entry) {
  metadata::ApplyResult result = cluster_.apply(entry);
  broker_.metadata_changes().add();
  for (metadata::Change& change : result.changes) changes_.push_back(std::move(change));
  follow_later();
}

void ShardBroker::restore_metadata(const metadata::Cluster& restored) {
  cluster_ = restored;
  broker_.metadata_changes().add();
  changes_.clear();
  restored_ = true;
  follow_later();
}

void ShardBroker::metadata_caught_up() {
  if (std::exchange(caught_up_, true)) return;
  expiry_gate_.renew();
  restored_ = true;
  follow_later();
  // Behind the task that begins to start the partitions.
  executor().post([this] {
    replica_work_.when_done([this] {
      connections().open();
      std::vector<LogId> replicas;
      for (const auto& [id, host] : replicas_.all()) replicas.push_back(id);
      catch_up_.begin(std::move(replicas));
      to_shard(0, [](ShardContext& at) { at.broker().shard_opened(); });
    });
  });
}

// Groups are made and removed in a task of their own: on shard 0 the metadata group is applying.
void ShardBroker::follow_later() {
  if (cluster_.level() >= metadata::kLevelOfWalNotes) raft_.write_wal_notes();
  if (cluster_.level() >= metadata::kLevelOfKnownLosses) raft_.mark_flushes();
  if (caught_up_) tiers_.follow_metadata();
  if (follow_posted_ || (changes_.empty() && !restored_)) return;
  follow_posted_ = true;
  executor().post([this] {
    follow_posted_ = false;
    if (!stopped_) follow();
  });
}

void ShardBroker::follow() {
  if (!caught_up_) return changes_.clear();
  reassigner_.wake();
  bool has_access_changed = restored_;
  if (std::exchange(restored_, false)) reconcile();
  for (const metadata::Change& change : std::exchange(changes_, {})) {
    if (const auto* created = std::get_if<metadata::TopicCreated>(&change)) {
      replica_work_.start(created->id);
    } else if (const auto* added = std::get_if<metadata::PartitionsAdded>(&change)) {
      replica_work_.start(added->id);
    } else if (const auto* deleted = std::get_if<metadata::TopicDeleted>(&change)) {
      gone_topics_.add(deleted->topic.id);
      topic_deleted(deleted->topic);
    } else if (const auto* replicas = std::get_if<metadata::ReplicasChanged>(&change)) {
      follow_replicas(*replicas);
    } else if (const auto* configured = std::get_if<metadata::ConfigChanged>(&change)) {
      const metadata::Topic* topic = cluster_.topic(configured->id);
      if (topic != nullptr) configure(*topic);
    } else if (std::holds_alternative<metadata::BrokerConfigChanged>(change)) {
      follow_settings();
    } else if (const auto* held = std::get_if<metadata::TopicHeld>(&change)) {
      follow_hold(*held);
    } else if (const auto* scheduled = std::get_if<metadata::ScheduleChanged>(&change)) {
      queues_.scheduler().schedule_changed(scheduled->partition, scheduled->id);
    } else if (std::holds_alternative<metadata::AccessChanged>(change)) {
      has_access_changed = true;
    }
  }
  if (has_access_changed) follow_access();
}

void ShardBroker::follow_access() {
  connections().users_changed();
  if (options().acls) end_waiting();
}

void ShardBroker::follow_hold(const metadata::TopicHeld& held) {
  const metadata::Topic* topic = cluster_.topic(held.id);
  if (topic == nullptr) return;  // deleted since
  for (const LogId log_id : logs_on_shard(*topic, number_, shard_count())) {
    PartitionHost* led = host(log_id);
    if (led != nullptr && led->serves()) led->share()->starts().begin(held.group);
  }
}

void ShardBroker::configure(const metadata::Topic& topic) {
  std::optional<metadata::TopicSettings> settings;  // most shards have no partition of a small topic
  for (const LogId log_id : logs_on_shard(topic, number_, shard_count())) {
    ReplicaHost* host = replicas_.replica(log_id);
    if (host == nullptr) continue;
    if (!settings) settings = topic_settings(topic.configs, options_);
    host->set_settings(*settings);
  }
}

void ShardBroker::reconcile() {
  follow_settings();
  std::erase_if(topic_metrics_, [&](const auto& one) { return cluster_.topic(one.first) == nullptr; });
  for (const auto& [name, topic] : cluster_.topics()) {
    configure(topic);
    replica_work_.start(topic.id);
  }
  for (const LogId id : replicas_.leads()) {
    PartitionHost* led = host(id);
    if (led == nullptr) continue;
    queues_.begin_holding_groups(*led);
    queues_.scheduler().load(*led);
  }
  std::vector<LogId> deleted, moved;
  for (const auto& [id, host] : replicas_.all()) {
    const auto ref = cluster_.partition(id);
    if (!ref)
      deleted.push_back(id);
    else if (!is_replica(ref->info()) && !is_ahead(*host.replica, ref->info()))
      moved.push_back(id);
  }
  replica_work_.remove(std::move(deleted));
  for (const LogId id : moved) drop_replica(id, kafka::ErrorCode::kNotLeaderOrFollower);
  replica_work_.when_done([this] { remove_orphans(); });
}

// What the store has beyond all that there should be.
void ShardBroker::remove_orphans() {
  for (const LogId id : raft_.orphans()) {
    const auto ref = cluster_.partition(id);
    if (id == kMetadataLog || (ref && is_replica(ref->info()))) continue;
    log(LogLevel::kInfo, "Deleting the data of log {}: {}.", id.value,
        ref ? "this broker is no replica of it any more" : "its topic was deleted");
    raft_.remove_replica(id);
    recovered_.erase(id);
  }
  raft_.replicas_complete();
  for (const LogId id : replicas_.coordinators()) replicas_.coordinator(id)->forget_deleted_topics();
}

void ShardBroker::follow_replicas(const metadata::ReplicasChanged& change) {
  const metadata::Topic* topic = cluster_.topic(change.id);
  if (topic == nullptr) return;  // deleted since
  const metadata::PartitionInfo& info = topic->partitions[static_cast<std::size_t>(change.partition)];
  if (shard_of(info.log_id) != number_) return;
  if (is_replica(info)) {
    ensure_partition(*topic, change.partition, topic_settings(topic->configs, options_));
    return;
  }
  if (ReplicaHost* host = replicas_.replica(info.log_id); host != nullptr && is_ahead(*host, info)) return;
  if (replicas_.all().contains(info.log_id))
    log(LogLevel::kInfo, "Partition {}-{} is on other brokers now: deleting its data here.", topic->name,
        change.partition);
  drop_replica(info.log_id, kafka::ErrorCode::kNotLeaderOrFollower);
}

ShardBroker::Started ShardBroker::ensure_partition(const metadata::Topic& topic, std::int32_t partition,
                                                   const metadata::TopicSettings& settings) {
  const metadata::PartitionInfo& info = topic.partitions[static_cast<std::size_t>(partition)];
  if (replicas_.all().contains(info.log_id) || !is_replica(info)) return Started::kNothing;
  if (raft_.is_leaving(info.log_id)) {
    // It was here until a moment ago, and that it left is not on the disk yet.
    ensure_later(info.log_id, kLeavingRetryUs);
    return Started::kKnown;
  }

  Replicas::Hosted host = make_host(topic, partition, info.log_id, settings);
  const metadata::Node* own = cluster_.node(self());
  const bool is_younger =
      own != nullptr && own->incarnation == node_.incarnation() && info.log_id >= own->first_log_id;
  const auto created = raft_.create_replica(info.log_id, self(), configuration_of(info), *host.replica,
                                            is_younger ? multiraft::Origin::kNew : multiraft::Origin::kLost,
                                            membership_of(info, self()));
  if (!created) {
    log(LogLevel::kError, "Partition {}-{} (log {}) is not served by this broker: {}; trying again",
        topic.name, partition, info.log_id.value, created.error().message);
    ensure_later(info.log_id, kUnreadableRetryUs);
    return Started::kKnown;
  }
  const bool is_recovered = recovered_.erase(info.log_id) != 0;
  host.replica->set_replica(*created);
  host.replica->set_settings(settings);
  replicas_.add(info.log_id, std::move(host));
  // The preferred leader of a new partition need not wait for the others to miss one.
  const bool is_alone = info.replicas.size() == 1;
  const bool is_preferred = !is_recovered && info.reassignments == 0 && info.replicas.front() == self();
  if (is_alone || is_preferred) (*created)->campaign();
  return is_recovered ? Started::kKnown : Started::kNew;
}

// Once, however often it fails or is asked for meanwhile.
void ShardBroker::ensure_later(LogId log_id, std::int64_t delay_us) {
  if (!retries_.insert(log_id).second) return;
  deadlines_.after(delay_us, [this, log_id] {
    retries_.erase(log_id);
    if (const auto ref = cluster_.partition(log_id))
      ensure_partition(*ref->topic, ref->partition, topic_settings(ref->topic->configs, options_));
  });
}

Replicas::Hosted ShardBroker::make_host(const metadata::Topic& topic, std::int32_t partition, LogId log_id,
                                        const metadata::TopicSettings& settings) {
  TopicPartition name{topic.name, partition};
  Replicas::Hosted hosted{.since_us = clock().monotonic_us()};
  if (topic.name == metadata::kGroupsTopic) {
    auto made = std::make_unique<CoordinatorHost>(*this, log_id, std::move(name), options().groups,
                                                  Prng(prng_.next()));
    hosted.commands = hosted.coordinator = made.get();
    hosted.replica = std::move(made);
  } else if (topic.name == metadata::kTransactionsTopic) {
    auto made = std::make_unique<TransactionHost>(*this, log_id, std::move(name));
    hosted.commands = hosted.transactions = made.get();
    hosted.replica = std::move(made);
  } else {
    auto made = std::make_unique<PartitionHost>(*this, log_id, std::move(name), settings);
    hosted.partition = made.get();
    hosted.replica = std::move(made);
  }
  return hosted;
}

void ShardBroker::topic_deleted(const metadata::Topic& topic) {
  topic_metrics_.erase(topic.id);
  replica_work_.remove(logs_on_shard(topic, number_, shard_count()));
  for (const LogId id : replicas_.coordinators())
    replicas_.coordinator(id)->topic_deleted(topic.name, topic.id);
}

void ShardBroker::remove_partition(LogId log_id) {
  raft_.forget_leader(log_id);
  drop_replica(log_id, kafka::ErrorCode::kUnknownTopicOrPartition);
}

// Deletes what this broker has of a partition.
void ShardBroker::drop_replica(LogId log_id, kafka::ErrorCode why) {
  recovered_.erase(log_id);
  const std::unique_ptr<ReplicaHost> host = replicas_.take(log_id);
  if (host == nullptr) {
    // Data of a partition that was not started; the store knows it as an orphan.
    if (raft_.is_orphan(log_id)) raft_.remove_replica(log_id);
    return;
  }
  host->gone(why);
  raft_.remove_replica(log_id);
}

void ShardBroker::leadership_changed(const multiraft::Leadership& leadership) {
  // A follower that is out of sync now sends its consumers back. A host notices by itself when its role changes.
  if (PartitionHost* replica = host(leadership.log_id); replica != nullptr && !replica->leads())
    replica->wake();
}

// The mover asks again for as long as the topic is missing.
Result<void, std::string> ShardBroker::create_target_topic(const std::string& name, bool is_for_results) {
  constexpr std::int64_t kTimeoutUs = 1'000'000;
  const ClusterView view = view_of(*this);
  TopicPlanner planner(view, options_, prng());
  const metadata::Topic* queue = is_for_results ? cluster().topic(metadata::queue_of_results(name)) : nullptr;
  auto command = queue != nullptr ? planner.create_results(*queue) : planner.create_default(name);
  if (!command) return unexpected(command.error().message);
  // The planner has done this, unless the queue's rule has ended while results wait.
  if (is_for_results) metadata::complete_results_topic(0, command->configs);
  submit(std::move(*command), kTimeoutUs, [name, is_for_results](SubmitResult result) {
    if (explain(result).code == kafka::ErrorCode::kNone)
      log(LogLevel::kInfo, "Created the topic {} for {}.", name, is_for_results ? "results" : "dead letters");
  });
  return {};
}

}  // namespace kontiki::broker
