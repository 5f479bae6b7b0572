// ShardBroker: the part of the broker that lives on one shard. It owns what the rooms keep there, and creates and
// removes replicas as the cluster's metadata says. The rooms see it as a ShardContext.
//
// Owned by Broker; after start, used only on the shard's executor. Outlives everything that runs there.
#pragma once

#include "broker/api/queues/share_sessions.h"
#include "broker/api/quotas/quota_budgets.h"
#include "broker/api/records/fetch_sessions.h"
#include "broker/api/records/produce_runs.h"
#include "broker/api/run_table.h"
#include "broker/cluster/expiry_gate.h"
#include "broker/cluster/gone_topics.h"
#include "broker/cluster/health/catch_up.h"
#include "broker/cluster/health/finding_reporter.h"
#include "broker/cluster/placement/metadata_members.h"
#include "broker/cluster/placement/preferred_leaders.h"
#include "broker/cluster/placement/reassigner.h"
#include "broker/cluster/producer_ids.h"
#include "broker/connections/connection_quota.h"
#include "broker/connections/connections.h"
#include "broker/log/downloads.h"
#include "broker/queue/batch_cutter.h"
#include "broker/queue/hold_requests.h"
#include "broker/queue/moves/read_ahead_budget.h"
#include "broker/queue/queues.h"
#include "broker/queue/share_index.h"
#include "broker/replica_work.h"
#include "broker/replicas/early_expiry.h"
#include "broker/replicas/replicas.h"
#include "broker/replicas/state_budget.h"
#include "broker/shard/cluster_values.h"
#include "broker/shard/fresh_metadata.h"
#include "broker/shard/shard_context.h"
#include "broker/tier/tiers.h"
#include "kafka/error.h"
#include "metadata/cluster.h"
#include "model/entry.h"

#include <cstdint>
#include <span>
#include <unordered_set>
#include <utility>
#include <vector>

namespace kontiki::broker {

class ShardBroker final : public ShardContext {
 public:
  ShardBroker(ClusterNode& broker, ConnectionQuota& quota, std::size_t number);
  ~ShardBroker();

  void begin();  // upkeep; on the shard
  Metrics collect();
  // Takes the live settings of a configuration that was read again.
  void set_process_options(const BrokerOptions& options);
  // The cluster's values also change with its brokers and its level, and no change of a setting tells of that.
  bool has_old_cluster_values() const;
  void refresh_settings();
  // Stores in the metadata what this broker was given for the settings of cluster_values.h. On shard 0 only.
  void note_own_settings();
  // Sends the consumers that read from followers to the leaders. True when none is left. Called again and again.
  bool send_consumers_away();
  // Closes every connection and stops the groups of the shard.
  void stop();
  // Ends what users may no longer do, after a change of the users or the access rules.
  void follow_access();
  // While a broker is short of memory for the state of partitions. `full`: see StateBudget.
  void follow_state_shortage(std::vector<NodeId> full);
  void leadership_changed(const multiraft::Leadership& leadership);

  // ShardContext
  Replicas& replicas() override { return replicas_; }
  PartitionHost* host(LogId log_id) override { return replicas_.host(log_id); }
  EarlyExpiry& early_expiry() override { return early_expiry_; }
  StateBudget& state_budget() override { return state_budget_; }
  QueueEvents& queue_events() override { return queues_; }
  Downloads& downloads() override { return downloads_; }
  TierEvents& tier_events() override { return tiers_; }
  Tiers& tiers() override { return tiers_; }
  ClusterNode& broker() override { return broker_; }
  ProducerIds& producer_ids() override { return producer_ids_; }
  const MetadataQuorum& quorum() const override { return quorum_; }
  Queues& queues() override { return queues_; }
  HoldRequests& hold_requests() override { return hold_requests_; }
  ShareIndex& share_index() override { return share_index_; }
  ReadAheadBudget& read_ahead_budget() override { return read_ahead_budget_; }
  ProduceRuns& produces() override { return produces_; }
  RunTable<FetchRun>& fetches() override { return fetches_; }
  RunTable<ShareRun>& share_runs() override { return share_runs_; }
  GoneTopics& gone_topics() override { return gone_topics_; }
  FreshMetadata& fresh_metadata() override { return fresh_metadata_; }
  ExpiryGate& expiry_gate() override { return expiry_gate_; }
  FetchSessions& sessions() override { return sessions_; }
  ShareSessions& share_sessions() override { return share_sessions_; }
  BatchCutter& batch_cutter() override { return batch_cutter_; }
  AnswerBudget& answer_budget() override { return connections_; }
  QuotaBudgets& quota_budgets() override { return quota_budgets_; }
  Connections& connections() override { return connections_; }
  ConnectionQuota& quota() override { return quota_; }

  void wake_fetches(std::size_t number, std::vector<std::uint64_t> fetches) override;
  void notify(std::shared_ptr<ParticipantNotice> notice) override;
  void ask_participants(const ParticipantQuestion& question, const std::function<void()>& found) override;
  void ask_compacted(const multiraft::Replica& replica, std::move_only_function<void(Offset)> done) override;
  void ask_to_expire(PartitionHost& host) override;
  void ask_log_starts(const std::set<TopicPartition>& partitions,
                      std::function<void(const std::map<TopicPartition, Offset>&)> done) override;
  Result<void, std::string> create_target_topic(const std::string& name, bool is_for_results) override;
  void list_clients(std::vector<ConnectedClient>& into) override { connections_.list(into); }
  void enqueue(env::Task task) override { connections_.request_queue().enter(std::move(task)); }
  void submit(metadata::CommandBody command, std::int64_t timeout_us, SubmitDone done) override;
  void apply_metadata(const metadata::PreparedEntry& entry) override;
  void restore_metadata(const metadata::Cluster& restored) override;
  void metadata_caught_up() override;
  void set_alive(std::vector<NodeId> alive) override;
  void set_quorum(MetadataQuorum quorum) override { quorum_ = std::move(quorum); }
  void follow_links(const LinkNews& news) override;

 private:
  // Answers the fetches that wait for records. The next ones meet the access rules as they are then.
  void end_waiting();
  void follow_later();
  void follow();
  void follow_settings();
  using Started = ReplicaWork::Started;
  Started ensure_partition(const metadata::Topic& topic, std::int32_t partition,
                           const metadata::TopicSettings& settings);
  void ensure_later(LogId log_id, std::int64_t delay_us);
  void remove_partition(LogId log_id);
  void follow_replicas(const metadata::ReplicasChanged& change);
  void drop_replica(LogId log_id, kafka::ErrorCode why);
  bool is_replica(const metadata::PartitionInfo& info) const { return metadata::has(info.replicas, self()); }
  void configure(const metadata::Topic& topic);
  void follow_hold(const metadata::TopicHeld& held);
  void reconcile();
  void remove_orphans();
  void upkeep();
  Replicas::Hosted make_host(const metadata::Topic& topic, std::int32_t partition, LogId log_id,
                             const metadata::TopicSettings& settings);
  void topic_deleted(const metadata::Topic& topic);

  ClusterNode& broker_;
  ConnectionQuota& quota_;

  // The parts. Each may use those before it until it is destroyed.
  ReadAheadBudget read_ahead_budget_;
  StateBudget state_budget_{*this};
  Downloads downloads_;
  Tiers tiers_{*this};
  Replicas replicas_{cluster_};
  EarlyExpiry early_expiry_{*this};
  HoldRequests hold_requests_{*this};
  ShareIndex share_index_{*this};
  MetadataQuorum quorum_;
  ProducerIds producer_ids_;
  ProduceRuns produces_;
  RunTable<FetchRun> fetches_;
  RunTable<ShareRun> share_runs_;
  Queues queues_{*this};
  GoneTopics gone_topics_{*this};
  FreshMetadata fresh_metadata_{*this};
  ExpiryGate expiry_gate_{*this};
  FetchSessions sessions_;
  ShareSessions share_sessions_{*this};
  BatchCutter batch_cutter_{*this};
  QuotaBudgets quota_budgets_{*this};
  Connections connections_{*this};  // opened once the metadata has caught up

  BrokerOptions process_options_ = options_;  // without the settings that the cluster stores
  ClusterValues cluster_values_;              // that options_ has
  bool is_noting_ = false;                    // a change of the notes is under way
  bool caught_up_ = false;
  std::vector<metadata::Change> changes_;  // not followed yet; a task that follows them is posted
  bool restored_ = false;                  // likewise: everything has to be compared
  bool follow_posted_ = false;
  std::unordered_set<LogId> recovered_;  // groups of the store that nobody has started yet
  std::unordered_set<LogId> retries_;    // groups that could not be started, each with a deadline
  ReplicaWork replica_work_;

  FindingReporter finding_reporter_{*this};
  CatchUp catch_up_{*this};
  Reassigner reassigner_{*this};
  PreferredLeaders preferred_leaders_{*this};
};

}  // namespace kontiki::broker
