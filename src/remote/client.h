// Client: the Kafka client of the gateway and of the commands. It keeps connections, and knows the leaders of topics. It
// lives on the thread of its Loop, and outlives its Tasks.
#pragma once

#include "kafka/messages/metadata.h"
#include "kafka/partitioner.h"
#include "remote/dialer.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kontiki::remote {

struct TopicPartition {
  std::string topic;
  std::int32_t partition = 0;
  friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};
using Offsets = std::map<TopicPartition, std::int64_t>;
using TopicRef = std::shared_ptr<const kafka::MetadataResponse::Topic>;

// An idempotent producer. One request uses it at a time.
struct ProducerState {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  std::map<std::pair<Uuid, std::int32_t>, std::int32_t> sequences;  // by topic id and partition
  std::map<std::string, Uuid> topics = {};                          // the ids of those topics, by name
};

class Client {
 public:
  // `answers` bounds the memory of fetched records.
  Client(const Loop& loop, std::unique_ptr<Dialer> dialer, Budget& answers)
      : loop_(loop), dialer_(std::move(dialer)), answers_(answers) {}

  const Loop& loop() const { return loop_; }
  std::int32_t home() const { return dialer_->home(); }
  Budget& answers() const { return answers_; }

  // One request on a connection that serves nothing else meanwhile. `request` outlives the Task.
  template <class Request>
  Task<ResponseTo<Request>> call(std::int32_t node, const Request& request, std::int16_t version,
                                 std::int32_t wait_ms = 0) {
    auto link = co_await take_link(node);
    auto response = co_await link->call(request, version, wait_ms);
    give_back(std::move(link));
    co_return response;
  }
  Task<std::unique_ptr<Link>> take_link(std::int32_t node);
  void give_back(std::unique_ptr<Link> link);

  // One request to the leader of a partition.
  template <class Request>
  Task<ResponseTo<Request>> call_leader(const TopicPartition& partition, const Request& request,
                                        std::int16_t version, std::int32_t wait_ms = 0) {
    const std::int32_t leader = co_await leader_of(partition);
    co_return co_await call(leader, request, version, wait_ms);
  }

  // Calls `step`, which returns a Task, until it succeeds or its Problem does not pass; for ten seconds at most.
  template <class Step>
  auto insist(Step& step) -> decltype(step()) {
    const std::int64_t since_us = loop().now_us();
    while (true) {
      const auto task = step();
      auto outcome = co_await attempt(task);
      if (outcome) co_return co_await std::move(outcome);
      co_await before_next_try(outcome.error(), since_us);
    }
  }
  // Fails with `problem` if no further try is due.
  Task<> before_next_try(const Problem& problem, std::int64_t since_us);

  // Topics are as they were a second ago at most.
  Task<TopicRef> topic(const std::string& name);
  Task<TopicRef> current_topic(const std::string& name);  // as it is now
  Task<TopicRef> topic_or_new(const std::string& name);  // where the broker creates topics on their first use
  Task<std::vector<TopicRef>> all_topics();
  Task<std::vector<std::int32_t>> running_brokers();
  // Fails, with a Problem that passes, if the partition has none.
  Task<std::int32_t> leader_of(const TopicPartition& partition);
  // Leaves out partitions that have no leader or do not exist.
  Task<std::map<std::int32_t, std::vector<TopicPartition>>> by_leader(std::vector<TopicPartition> partitions);
  Task<std::int32_t> coordinator_of(const std::string& group);
  Task<std::string> cluster_id();
  // The rule for the keys of a topic that topic() has given.
  Task<kafka::Partitioner> partitioner_of(const kafka::MetadataResponse::Topic& topic);
  void forget_topics();

  std::vector<ProducerState>& idle_producers() { return idle_producers_; }
  // Closes the connections that were not used since the last call. False if none is left.
  bool sweep();
  void close_idle_links();

 private:
  Task<kafka::MetadataResponse> ask_metadata(const kafka::MetadataRequest& request);
  Task<> load_topics(std::set<std::string> names, bool may_create);
  Task<TopicRef> find_topic(const std::string& name, bool may_create);

  const Loop& loop_;
  const std::unique_ptr<Dialer> dialer_;
  Budget& answers_;
  std::string cluster_id_;                                          // empty until it is known
  std::multimap<std::int32_t, std::unique_ptr<Link>> idle_links_;   // by broker
  std::multimap<std::int32_t, std::unique_ptr<Link>> stale_links_;  // idle since before the last sweep
  std::map<std::string, TopicRef, std::less<>> topics_;
  std::map<Uuid, kafka::Partitioner> partitioners_;  // by topic id; forgotten with topics_
  std::int64_t topics_since_us_ = 0;
  std::vector<ProducerState> idle_producers_;  // bounded by the requests that ran at once
};
using ClientRef = std::shared_ptr<Client>;

std::vector<TopicPartition> partitions_of(const kafka::MetadataResponse::Topic& topic);
Outcome<TopicPartition> partition_in(const kafka::MetadataResponse::Topic& topic, std::int64_t number);

}  // namespace kontiki::remote
