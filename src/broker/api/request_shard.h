// RequestShard: one shard with the requests of its clients that are under way. The handlers of Kafka's APIs
// use it.
#pragma once

#include "broker/api/queues/batch_cutter.h"
#include "broker/api/queues/share_sessions.h"
#include "broker/api/records/fetch_sessions.h"
#include "broker/cluster/cluster_shard.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <unordered_map>
#include <vector>

namespace kontiki::broker {

class AnswerBudget;
class FetchRun;
class ProduceRun;
class ShareRun;

class RequestShard : public ClusterShard {
 public:
  // Requests under way, by a number that other shards answer to.
  std::uint64_t add(std::unique_ptr<ProduceRun> run);
  ProduceRun* produce_run(std::uint64_t id);
  void end_produce(std::uint64_t id);
  std::uint64_t add(std::unique_ptr<FetchRun> run);
  FetchRun* fetch_run(std::uint64_t id);
  void end_fetch(std::uint64_t id);
  std::uint64_t new_run_id() { return next_id_++; }
  void add(std::uint64_t id, std::unique_ptr<ShareRun> run);
  ShareRun* share_run(std::uint64_t id);
  void end_share(std::uint64_t id);
  void wake_fetches(std::size_t number, std::vector<std::uint64_t> fetches) final;
  std::size_t fetches_under_way() const { return fetches_.size(); }
  std::size_t partitions_fetched() const { return partitions_fetched_; }  // by all of them
  FetchSessions& sessions() { return sessions_; }
  ShareSessions& share_sessions() { return share_sessions_; }
  BatchCutter& batch_cutter() { return batch_cutter_; }
  virtual AnswerBudget& answer_budget() = 0;

 protected:
  RequestShard(ClusterNode& broker, std::size_t number);
  ~RequestShard();
  void drop_requests();
  // Answers the fetches that wait for records. The next ones meet the access rules as they are then.
  void end_waiting();

 private:
  std::uint64_t next_id_ = 1;
  std::unordered_map<std::uint64_t, std::unique_ptr<ProduceRun>> produces_;  // bounded by the budget
  std::unordered_map<std::uint64_t, std::unique_ptr<FetchRun>> fetches_;     // likewise
  std::unordered_map<std::uint64_t, std::unique_ptr<ShareRun>> shares_;      // likewise
  std::size_t partitions_fetched_ = 0;  // Invariant: the sum of their partitions.
  FetchSessions sessions_;
  ShareSessions share_sessions_{*this};
  BatchCutter batch_cutter_{*this};
};

}  // namespace kontiki::broker
