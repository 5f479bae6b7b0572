// ShardContext: the parts of a shard that every room of the broker may use: options, clock, executor,
// metrics, the shard's copy of the cluster's metadata, and the way to the other shards. Nothing is shared
// between shards; they post tasks to each other.
//
// The base of the ShardBroker. Each room of the broker adds what it keeps on a shard (ReplicaShard,
// ClusterShard, RequestShard, ClientShard), and code sees a shard as its own room knows it. Used only on the
// shard's executor; outlives everything that runs there.
#pragma once

#include "base/prng.h"
#include "base/settled_clock.h"
#include "broker/shard/allowance.h"
#include "broker/shard/deadlines.h"
#include "broker/shard/metrics.h"
#include "broker/shard/options.h"
#include "broker/shard/submit.h"
#include "env/clock.h"
#include "env/executor.h"
#include "kafka/error.h"
#include "metadata/cluster.h"
#include "multiraft/node.h"

#include <cstdint>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace kontiki::broker {

// The class that a task takes: task(Shard&).
template <class Task>
struct ShardOf : ShardOf<decltype(&Task::operator())> {};
template <class Task, class Shard>
struct ShardOf<void (Task::*)(Shard&)> {
  using Type = Shard;
};
template <class Task, class Shard>
struct ShardOf<void (Task::*)(Shard&) const> {
  using Type = Shard;
};

class ShardContext {
 public:
  ShardContext(const ShardContext&) = delete;
  ShardContext& operator=(const ShardContext&) = delete;

  const BrokerOptions& options() const { return options_; }
  NodeId self() const { return options_.node_id; }
  std::size_t number() const { return number_; }
  bool is_stopped() const { return stopped_; }  // then its logs may be closed
  env::Clock& clock() { return clock_; }
  WallAhead wall_ahead() { return raft_.wall_ahead(); }
  // The wall clock's time, for the dates of what is deleted by them later.
  std::int64_t dating_ms() { return clock_.monotonic_us() / 1000 + wall_ahead().dating_ms; }
  env::Executor& executor() { return raft_.executor(); }
  Deadlines& deadlines() { return deadlines_; }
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
    if (error != kafka::ErrorCode::kNone) ++metrics_.errors[static_cast<std::int16_t>(error)];
  }
  // Bytes that lookups by timestamp may decompress.
  Allowance& decompression() { return decompression_; }
  // Bytes of producers' batches that the shard may decompress to see that consumers can read them.
  Allowance& unpacking() { return unpacking_; }

  // This shard's copy of the metadata. What it hands out is valid until the caller returns to the event loop.
  const metadata::Cluster& cluster() const { return cluster_; }
  // How a user logs in; null if no user has this name.
  const ScramCredentials* credentials_of(std::string_view user) const;
  // Those that the operator gave to this broker. They may do everything.
  const GivenUsers& given_users() const { return given_users_; }
  void set_given_users(GivenUsers users) { given_users_ = std::move(users); }
  // Brokers that answer at the moment, this one included; sorted.
  const std::vector<NodeId>& alive() const { return alive_; }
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

  // Changes the metadata: the command is sent to the leader of the metadata log, as often as it takes
  // within `timeout_us`, and carried out once. `done` runs on this shard when this shard's own cluster() has
  // applied it, so whatever a client asks next is answered with the change. The caller has checked placement
  // and settings.
  virtual void submit(metadata::CommandBody command, std::int64_t timeout_us, SubmitDone done) = 0;

  std::size_t shard_count() const { return node_.shard_count(); }
  std::size_t shard_of(LogId log_id) const { return node_.shard_of(log_id); }
  // Runs task(at) on shard `number`: at once if it is this one, else later, in the order of the calls.
  template <class Task>
  void to_shard(std::size_t number, Task task) {
    if (number == number_) return task(static_cast<ShardOf<Task>::Type&>(*this));
    post_to_shard(number, std::move(task));
  }
  // The same, always as a task of its own.
  template <class Task>
  void post_to_shard(std::size_t number, Task task) {
    auto& at = static_cast<ShardOf<Task>::Type&>(*shards_[number]);
    at.executor().post([&at, task = std::move(task)]() mutable { task(at); });
  }

 protected:
  // `shards`: all of the broker's, by number; complete before anything runs.
  ShardContext(const BrokerOptions& options, env::Clock& clock, multiraft::Node& node, std::size_t number,
               const std::vector<ShardContext*>& shards);
  ~ShardContext() = default;

  BrokerOptions options_;
  env::Clock& clock_;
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
  bool stopped_ = false;

 private:
  GivenUsers given_users_;
  TopicMetrics other_topics_metrics_;
  Allowance decompression_;
  Allowance unpacking_;
};

}  // namespace kontiki::broker
