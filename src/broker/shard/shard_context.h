// ShardContext: one shard as every room of the broker sees it: options, clock, executor, metrics, its copy of the
// cluster's metadata, its parts, and the way to the other shards. Shards share nothing; they post tasks to each other.
//
// The ShardBroker implements it and owns the parts. This header only names them: a file includes the header of each
// part that it uses, so a room can use only its own parts and those of the rooms below.
// Used only on the shard's executor; outlives everything that runs there.
#pragma once

#include "base/prng.h"
#include "base/result.h"
#include "base/settled_clock.h"
#include "broker/shard/allowance.h"
#include "broker/shard/cluster_clock.h"
#include "broker/shard/deadlines.h"
#include "broker/shard/metrics.h"
#include "broker/shard/options.h"
#include "broker/shard/rack_consumers.h"
#include "broker/shard/refusals.h"
#include "broker/shard/submit.h"
#include "env/clock.h"
#include "env/executor.h"
#include "kafka/error.h"
#include "metadata/cluster.h"
#include "multiraft/node.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::broker {

class AnswerBudget;
class BatchCutter;
class ClusterNode;
class ConnectionQuota;
class Connections;
class Downloads;
class EarlyExpiry;
class ExpiryGate;
class FetchRun;
class FetchSessions;
class FreshMetadata;
class GoneTopics;
class HoldRequests;
class PartitionHost;
class ProduceRuns;
class ProducerIds;
class QueueEvents;
class Queues;
class QuotaBudgets;
class Replicas;
class ShareIndex;
class ShareRun;
class ShareSessions;
class StateBudget;
class TierEvents;
class Tiers;
struct ConnectedClient;
struct LinkNews;
struct MetadataQuorum;
struct ParticipantNotice;
struct ParticipantQuestion;
struct ReadAheadBudget;
template <class Run>
class RunTable;

class ShardContext {
 public:
  ShardContext(const ShardContext&) = delete;
  ShardContext& operator=(const ShardContext&) = delete;

  const BrokerOptions& options() const { return options_; }
  NodeId self() const { return options_.node_id; }
  std::size_t number() const { return number_; }
  bool is_stopped() const { return stopped_; }  // then its logs may be closed
  ClusterClock& clock() { return clock_; }
  WallAhead wall_ahead() { return raft_.wall_ahead(); }
  // The wall clock's time, for the dates of what is deleted by them later.
  std::int64_t dating_ms() { return clock_.monotonic_us() / 1000 + wall_ahead().dating_ms; }
  env::Executor& executor() { return raft_.executor(); }
  multiraft::Shard& raft() { return raft_; }
  multiraft::Node& node() { return node_; }  // on shard 0 only
  Deadlines& deadlines() { return deadlines_; }
  Findings& findings() { return raft_.findings(); }
  Prng& prng() { return prng_; }
  Metrics& metrics() { return metrics_; }
  // Invariant: only topics of cluster() are entered, and deleted ones are removed.
  std::unordered_map<TopicId, TopicMetrics>& topic_metrics() { return topic_metrics_; }
  // The counts that report_usage() has taken from topics without a series of their own.
  TopicMetrics& other_topics_metrics() { return other_topics_metrics_; }
  void count_fetched(const metadata::Topic* topic, std::size_t bytes) {
    if (topic != nullptr) topic_metrics_[topic->id].fetched_bytes += bytes;
  }
  void count_error(kafka::ErrorCode error) {
    if (error == kafka::ErrorCode::kNone) return;
    ++metrics_.errors[static_cast<std::int16_t>(error)];
    refusals_.note_error(error);
  }
  Refusals& refusals() { return refusals_; }
  // Bytes that lookups by timestamp may decompress.
  Allowance& decompression() { return decompression_; }
  // Bytes of producers' batches that the shard may decompress to see that consumers can read them.
  Allowance& unpacking() { return unpacking_; }
  RackConsumers& rack_consumers() { return rack_consumers_; }

  // This shard's copy of the metadata. What it hands out is valid until the caller returns to the event loop.
  const metadata::Cluster& cluster() const { return cluster_; }
  // How a user logs in; null if no user has this name.
  const ScramCredentials* credentials_of(std::string_view user) const;
  // Those that the operator gave to this broker. They may do everything.
  const GivenUsers& given_users() const { return given_users_; }
  void set_given_users(GivenUsers users) { given_users_ = std::move(users); }
  // Brokers that answer at the moment, this one included; sorted.
  const std::vector<NodeId>& alive() const { return alive_; }
  // Because of its links, this broker misses leaders that other brokers can name.
  bool knows_less() const { return knows_less_; }
  // The partitions that a loss has left without a leader, each with the broker that says so to readers.
  const std::map<LogId, NodeId>& stranded() const { return stranded_; }
  void set_stranded(std::map<LogId, NodeId> stranded) { stranded_ = std::move(stranded); }
  bool is_disk_full(NodeId broker) const { return raft_.is_disk_full(broker); }
  struct Leader {
    NodeId node = kNoNode;
    Term term;
  };
  // The leader of a partition's group, as far as this broker knows.
  Leader leader_of(LogId log_id) const;
  // Where a client should go that this broker sends away; nowhere if only this one is known to lead. Clients
  // that are sent where they are come again at once.
  Leader other_leader_of(LogId log_id) const;
  // The same with the replicas that keep up.
  const multiraft::LeaderTable& leaders() const { return raft_.leaders(); }

  // The parts, by room. log:
  virtual Downloads& downloads() = 0;
  // replicas:
  virtual Replicas& replicas() = 0;
  virtual PartitionHost* host(LogId log_id) = 0;  // short for replicas().host()
  virtual EarlyExpiry& early_expiry() = 0;
  virtual StateBudget& state_budget() = 0;
  virtual QueueEvents& queue_events() = 0;
  virtual TierEvents& tier_events() = 0;
  // cluster:
  virtual ClusterNode& broker() = 0;
  virtual ProducerIds& producer_ids() = 0;
  virtual GoneTopics& gone_topics() = 0;
  virtual FreshMetadata& fresh_metadata() = 0;
  virtual ExpiryGate& expiry_gate() = 0;
  virtual const MetadataQuorum& quorum() const = 0;
  // tier:
  virtual Tiers& tiers() = 0;
  // queue:
  virtual Queues& queues() = 0;
  virtual HoldRequests& hold_requests() = 0;
  virtual ShareIndex& share_index() = 0;
  virtual ReadAheadBudget& read_ahead_budget() = 0;
  // api:
  std::uint64_t new_run_id() { return next_run_id_++; }  // for any of the three tables
  virtual ProduceRuns& produces() = 0;
  virtual RunTable<FetchRun>& fetches() = 0;  // the weight of a fetch is the number of its partitions
  virtual RunTable<ShareRun>& share_runs() = 0;
  virtual FetchSessions& sessions() = 0;
  virtual ShareSessions& share_sessions() = 0;
  virtual BatchCutter& batch_cutter() = 0;
  virtual AnswerBudget& answer_budget() = 0;
  virtual QuotaBudgets& quota_budgets() = 0;
  // connections:
  virtual Connections& connections() = 0;
  virtual ConnectionQuota& quota() = 0;  // the broker's, on shard 0 only

  // What a room needs from a room above it.
  // These fetches of shard `number` have more to read now. Always a task of its own: a partition calls this
  // while its group applies, and a fetch reads from groups.
  virtual void wake_fetches(std::size_t number, std::vector<std::uint64_t> fetches) = 0;
  // Brings the notice to all its participants. Not while a group applies.
  virtual void notify(std::shared_ptr<ParticipantNotice> notice) = 0;
  // Asks each participant once. `found` runs for each yes, in a task of its own.
  virtual void ask_participants(const ParticipantQuestion& question, const std::function<void()>& found) = 0;
  // `done` gets the offset below which all replicas of the log are compacted; 0 unless all answer. It may run at once.
  virtual void ask_compacted(const multiraft::Replica& replica,
                             std::move_only_function<void(Offset)> done) = 0;
  // Has the records deleted on all replicas that this one's retention and that of a majority would take.
  virtual void ask_to_expire(PartitionHost& host) = 0;
  // `done` gets the earliest offsets that the leaders have told, in a task of its own. It does not run if nobody can be asked.
  virtual void ask_log_starts(const std::set<TopicPartition>& partitions,
                              std::function<void(const std::map<TopicPartition, Offset>&)> done) = 0;
  // Proposes the topic, and does not wait for the result. An error is a sentence: the topic cannot be made now.
  virtual Result<void, std::string> create_target_topic(const std::string& name, bool is_for_results) = 0;
  // Adds one for each connection of this shard that has sent a request.
  virtual void list_clients(std::vector<ConnectedClient>& into) = 0;
  // Runs the task when the queue for slow requests comes to it.
  virtual void enqueue(env::Task task) = 0;
  // Changes the metadata: the command is sent to the leader of the metadata log, as often as it takes
  // within `timeout_us`, and carried out once. `done` runs on this shard when this shard's own cluster() has
  // applied it, and for a client's change when all running brokers have (cluster/confirmations.h). The caller
  // has checked placement and settings.
  virtual void submit(metadata::CommandBody command, std::int64_t timeout_us, SubmitDone done) = 0;

  // What the controller on shard 0 tells each shard. Entries come in the order of the log.
  virtual void apply_metadata(const metadata::PreparedEntry& entry) = 0;
  virtual void restore_metadata(const metadata::Cluster& restored) = 0;
  // Everything that was committed before this process started has been applied: what the metadata says is
  // true now. Starts the partitions that are missing and deletes what belongs to deleted topics.
  virtual void metadata_caught_up() = 0;
  virtual void set_alive(std::vector<NodeId> alive) = 0;
  virtual void set_quorum(MetadataQuorum quorum) = 0;
  virtual void follow_links(const LinkNews& news) = 0;  // from the LinkWatch

  std::size_t shard_count() const { return node_.shard_count(); }
  std::size_t shard_of(LogId log_id) const { return node_.shard_of(log_id); }
  // Runs task(at) on shard `number`: at once if it is this one, else later, in the order of the calls.
  template <class Task>
  void to_shard(std::size_t number, Task task) {
    if (number == number_) return task(*this);
    post_to_shard(number, std::move(task));
  }
  // The same, always as a task of its own.
  template <class Task>
  void post_to_shard(std::size_t number, Task task) {
    ShardContext& at = *shards_[number];
    at.executor().post([&at, task = std::move(task)]() mutable { task(at); });
  }

 protected:
  // `shards`: all of the broker's, by number; complete before anything runs.
  ShardContext(const BrokerOptions& options, ClusterClock& clock, multiraft::Node& node, std::size_t number,
               const std::vector<ShardContext*>& shards);
  ~ShardContext() = default;

  BrokerOptions options_;
  ClusterClock& clock_;
  multiraft::Node& node_;
  const std::size_t number_;
  const std::vector<ShardContext*>& shards_;
  multiraft::Shard& raft_;

  Prng prng_;
  Deadlines deadlines_;
  Metrics metrics_;
  std::unordered_map<TopicId, TopicMetrics> topic_metrics_;
  metadata::Cluster cluster_;
  std::vector<NodeId> alive_;
  bool knows_less_ = false;
  bool stopped_ = false;

 private:
  std::map<LogId, NodeId> stranded_;
  GivenUsers given_users_;
  TopicMetrics other_topics_metrics_;
  Allowance decompression_;
  Allowance unpacking_;
  RackConsumers rack_consumers_;
  Refusals refusals_{options_.node_id, clock_, deadlines_, raft_.findings()};
  std::uint64_t next_run_id_ = 1;
};

}  // namespace kontiki::broker
