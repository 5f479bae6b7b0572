// Client: the Kafka client of the gateway and of the commands. It keeps connections, and knows the leaders of topics. It
// lives on the thread of its Loop, and outlives its Tasks.
#pragma once

#include "kafka/messages/metadata.h"
#include "kafka/partitioner.h"
#include "kafka_client/dialer.h"
#include "kafka_client/needs.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::kafka_client {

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

enum class CoordinatorOf : std::int8_t { kGroup = 0, kTransaction = 1 };  // key types of FindCoordinator

// Requests and other arguments outlive the Tasks.
class Client {
 public:
  // `answers` bounds the memory of fetched records. `patience_us` is the time for which insist() tries.
  Client(const Loop& loop, std::unique_ptr<Dialer> dialer, Budget& answers,
         std::int64_t patience_us = 10 * kSecondUs)
      : loop_(loop), dialer_(std::move(dialer)), answers_(answers), patience_us_(patience_us) {}

  const Loop& loop() const { return loop_; }
  std::int32_t home() const { return dialer_->home(); }  // may be kAnyBroker
  Budget& answers() const { return answers_; }
  std::int64_t patience_us() const { return patience_us_; }

  // As check(), and a refusal by the ACLs names the permission.
  Outcome<> check_needing(kafka::ErrorCode error, std::string_view action, const Need& need) const;

  // One request on a connection that serves nothing else meanwhile. Link::call explains `memory`.
  template <class Request>
  Task<ResponseTo<Request>> call(std::int32_t node, const Request& request, Wait wait = Wait(),
                                 Slice memory = {}) {
    auto link = co_await take_link_for(node, kafka::MessageOf<Request>::kKey);
    auto response = co_await link->call(request, wait, memory);
    give_back(std::move(link));
    co_return response;
  }
  Task<std::unique_ptr<Link>> take_link(std::int32_t node);
  void give_back(std::unique_ptr<Link> link);

  // One request to the leader of a partition.
  template <class Request>
  Task<ResponseTo<Request>> call_leader(const TopicPartition& partition, const Request& request,
                                        Wait wait = Wait()) {
    const std::int32_t leader = co_await leader_of(partition);
    co_return co_await call(leader, request, wait);
  }

  // A request that any broker takes. If the home broker does not answer, up to two others get it.
  template <class Request>
  Task<ResponseTo<Request>> ask_any(const Request& request, Wait wait = Wait()) {
    for (int tries = 3;; --tries) {
      auto link = co_await take_link_for(home(), kafka::MessageOf<Request>::kKey);
      const auto asking = link->call(request, wait);
      auto response = co_await attempt(asking);
      if (response) give_back(std::move(link));
      if (response || !change_home() || tries == 1) co_return co_await std::move(response);
    }
  }
  // These two insist on an answer without an error_code.
  template <class Request>
  Task<ResponseTo<Request>> ask_leader(const TopicPartition& partition, const Request& request,
                                       std::string_view action, Wait wait = Wait()) {
    const Need need = need_of(kafka::MessageOf<Request>::kKey, request, partition.topic);
    auto step = [&] { return checked(call_leader(partition, request, wait), action, need); };
    co_return co_await insist(step);
  }
  template <class Request>
  Task<ResponseTo<Request>> ask_coordinator(const std::string& key, const Request& request,
                                            std::string_view action,
                                            CoordinatorOf kind = CoordinatorOf::kGroup) {
    auto step = [&]() -> Task<ResponseTo<Request>> {
      const std::int32_t coordinator = co_await coordinator_of(key, kind);
      const auto asking =
          checked(call(coordinator, request), action, need_of(kafka::MessageOf<Request>::kKey, request, key));
      co_return co_await asking;
    };
    co_return co_await insist(step);
  }

  // Calls `step`, which returns a Task, until it succeeds, its Problem does not pass, or the patience ends.
  template <class Step>
  auto insist(Step& step, std::optional<std::int64_t> patience_us = {}) -> decltype(step()) {
    const std::int64_t since_us = loop().now_us();
    while (true) {
      const auto task = step();
      auto outcome = co_await attempt(task);
      if (outcome) co_return co_await std::move(outcome);
      co_await before_next_try(outcome.error(), since_us, patience_us);
    }
  }
  // Fails with `problem` if no further try is due.
  Task<> before_next_try(const Problem& problem, std::int64_t since_us,
                         std::optional<std::int64_t> patience_us = {});

  // Whether the home broker lists the request now, in a version that this client sends.
  Task<bool> serves(kafka::ApiKey key);
  // False for Kafka, which closes the connection at one of Kontiki's own requests.
  Task<bool> is_kontiki();
  // Fails for Kafka, with kUnsupportedVersion.
  Task<> require_kontiki(std::string_view action);
  // As the home broker knows it now. It is 0 for Kafka.
  Task<std::uint32_t> feature_level();

  // Brokers are sorted by id, topics by name, and partitions by number.
  Task<kafka::MetadataResponse> ask_metadata(const kafka::MetadataRequest& request);
  // Topics are as they were a second ago at most.
  Task<TopicRef> topic(const std::string& name);
  Task<TopicRef> current_topic(const std::string& name);  // as it is now
  Task<TopicRef> topic_or_new(const std::string& name);  // where the broker creates topics on their first use
  Task<std::vector<TopicRef>> all_topics();
  Task<std::vector<std::int32_t>> running_brokers();
  // Fails if the known metadata says that a loss has left one of them without a leader. The Problem does not pass.
  Outcome<> check_not_stranded(const std::vector<TopicPartition>& partitions) const;
  // Fails, with a Problem that passes, if the partition has none.
  Task<std::int32_t> leader_of(const TopicPartition& partition);
  // Leaves out partitions that have no leader or do not exist.
  Task<std::map<std::int32_t, std::vector<TopicPartition>>> by_leader(std::vector<TopicPartition> partitions);
  Task<std::int32_t> coordinator_of(const std::string& key, CoordinatorOf kind = CoordinatorOf::kGroup);
  Task<std::string> cluster_id();
  // The rule for the keys of a topic that topic() has given.
  Task<kafka::Partitioner> partitioner_of(const kafka::MetadataResponse::Topic& topic);
  // None unless partitioner_of() has asked for it.
  std::optional<kafka::Partitioner> known_partitioner_of(const kafka::MetadataResponse::Topic& topic) const;
  // None if the topic leaves the choice to each writer. It asks each time.
  Task<std::optional<kafka::Partitioner>> key_rule_of(const std::string& topic);
  std::string known_name_of(const Uuid& topic_id) const;  // empty unless topic() has given it lately
  void forget_topics();

  std::vector<ProducerState>& idle_producers() { return idle_producers_; }
  // Closes the connections that were not used since the last call. False if none is left.
  bool sweep();
  void close_idle_links();

 private:
  template <class Response>
  Task<Response> checked(Task<Response> asking, std::string_view action, Need need) const {
    Response response = co_await asking;
    std::optional<std::string> reason = need.reason_for(response.error_code, dialer_->user());
    if constexpr (requires { response.error_message; }) reason = response.error_message;
    co_await check(response.error_code, action, reason);
    co_return response;
  }
  Task<std::unique_ptr<Link>> take_link_for(std::int32_t node, kafka::ApiKey key);
  bool change_home();
  Task<kafka::ApiVersionsResponse> ask_features();
  Task<> load_topics(std::set<std::string> names, bool may_create);
  Task<TopicRef> find_topic(const std::string& name, bool may_create);

  const Loop& loop_;
  const std::unique_ptr<Dialer> dialer_;
  Budget& answers_;
  const std::int64_t patience_us_;
  std::int64_t home_since_us_ = 0;
  std::int64_t given_back_us_ = 0;                                  // the latest link
  std::string cluster_id_;                                          // empty until it is known
  std::multimap<std::int32_t, std::unique_ptr<Link>> idle_links_;   // by broker
  std::multimap<std::int32_t, std::unique_ptr<Link>> stale_links_;  // idle since before the last sweep
  std::map<std::string, TopicRef, std::less<>> topics_;
  std::map<Uuid, kafka::Partitioner> partitioners_;  // by topic id; forgotten with topics_
  std::int64_t topics_since_us_ = 0;
  std::vector<ProducerState> idle_producers_;  // bounded by the requests that ran at once
};
using ClientRef = std::shared_ptr<Client>;

// The pause before the next try of something that has failed since `since_us`.
std::int64_t retry_pause_us(std::int64_t since_us, std::int64_t now_us);

std::vector<TopicPartition> partitions_of(const kafka::MetadataResponse::Topic& topic);
Outcome<TopicPartition> partition_in(const kafka::MetadataResponse::Topic& topic, std::int64_t number);

}  // namespace kontiki::kafka_client
