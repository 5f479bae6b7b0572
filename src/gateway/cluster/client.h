// Client: the Kafka client of one Identity. The gateway does all its work through it, so access rules, limits and
// durability are those of any Kafka client. Owned by Clients, and shared with the requests that use it.
#pragma once

#include "gateway/cluster/link.h"
#include "gateway/cluster/local_broker.h"
#include "gateway/tasks/budget.h"
#include "kafka/messages/metadata.h"
#include "kafka/partitioner.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace kontiki::gateway {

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

class Clients;

class Client {
 public:
  Client(Clients& clients, Identity identity);

  const Identity& identity() const { return identity_; }
  const Loop& loop() const;
  Task<bool> is_user_deleted();
  std::int32_t home() const;  // this broker's id
  LocalBroker& local_broker() const;
  Budget& answers() const;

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

 private:
  Task<kafka::MetadataResponse> ask_metadata(const kafka::MetadataRequest& request);
  Task<> load_topics(std::set<std::string> names, bool may_create);
  Task<TopicRef> find_topic(const std::string& name, bool may_create);

  Clients& clients_;
  const Identity identity_;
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

// All clients of a gateway. A client that is not used for a minute goes, with its connections.
class Clients {
 public:
  Clients(const Loop& loop, LocalBroker& broker, Budget& answers, std::size_t links_max)
      : loop_(loop), broker_(broker), answers_(answers), links_max_(links_max) {}
  ~Clients() { loop_.executor.cancel(timer_); }

  ClientRef of(const Identity& identity);

 private:
  friend class Client;
  void sweep();

  const Loop& loop_;
  LocalBroker& broker_;
  Budget& answers_;
  const std::size_t links_max_;
  std::size_t links_ = 0;
  std::string cluster_id_;  // empty until it is known
  std::map<Identity, ClientRef> all_;
  env::TimerId timer_ = env::TimerId::kNone;  // set while there are clients
};

}  // namespace kontiki::gateway
