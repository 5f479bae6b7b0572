#include "remote/client.h"

#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/find_coordinator.h"
#include "metadata/key_partitioner.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::remote {
namespace {

constexpr std::int64_t kInsistUs = 10 * kSecondUs;
constexpr std::int16_t kMetadataVersion = 12;

}  // namespace

// ---- connections ----------------------------------------------------------------------------------------

Task<std::unique_ptr<Link>> Client::take_link(std::int32_t node) {
  for (auto* links : {&idle_links_, &stale_links_})
    for (auto at = links->find(node); at != links->end(); at = links->find(node)) {
      auto link = std::move(links->extract(at).mapped());
      if (!link->is_closed()) co_return link;
    }
  co_return co_await dialer_->dial(node);
}

void Client::give_back(std::unique_ptr<Link> link) {
  const std::int32_t node = link->node();
  idle_links_.emplace(node, std::move(link));
}

Task<> Client::before_next_try(const Problem& problem, std::int64_t since_us) {
  const std::int64_t spent_us = loop().now_us() - since_us;
  if (!problem.passes() || spent_us >= kInsistUs) co_await unexpected(problem);
  co_await loop().pause(std::clamp(spent_us / 2, 5 * kMillisecondUs, 200 * kMillisecondUs));
  forget_topics();
}

bool Client::sweep() {
  forget_topics();
  stale_links_ = std::exchange(idle_links_, {});
  return !stale_links_.empty();
}

void Client::close_idle_links() {
  idle_links_.clear();
  stale_links_.clear();
}

// ---- topics and leaders ---------------------------------------------------------------------------------

void Client::forget_topics() {
  topics_.clear();
  partitioners_.clear();
}

// A broker that is cut off closes the connection instead of answering this request.
Task<kafka::MetadataResponse> Client::ask_metadata(const kafka::MetadataRequest& request) {
  const auto asking = call(home(), request, kMetadataVersion);
  auto response = co_await attempt(asking);
  if (response) co_return std::move(*response);
  const Problem problem = co_await dialer_->explain(response.error());
  co_await unexpected(problem);
  co_return kafka::MetadataResponse();
}

Task<> Client::load_topics(std::set<std::string> names, bool may_create) {
  if (loop().now_us() - topics_since_us_ > kSecondUs) {
    forget_topics();
    topics_since_us_ = loop().now_us();
  }
  kafka::MetadataRequest request;
  request.allow_auto_topic_creation = may_create;
  std::vector<TopicRef> known;  // another request may empty the table meanwhile
  for (const std::string& name : names) {
    const auto found = topics_.find(name);
    if (found != topics_.end() && found->second->error_code == kafka::ErrorCode::kNone)
      known.push_back(found->second);
    else
      request.topics->emplace_back().name = name;
  }
  if (request.topics->empty()) co_return;
  auto response = co_await ask_metadata(request);
  for (auto& topic : response.topics)
    known.push_back(std::make_shared<const kafka::MetadataResponse::Topic>(std::move(topic)));
  for (const TopicRef& topic : known) topics_[topic->name.value_or("")] = topic;
}

Task<TopicRef> Client::find_topic(const std::string& name, bool may_create) {
  std::set<std::string> names{name};
  const Task<> loading = load_topics(std::move(names), may_create);
  co_await loading;
  const auto found = topics_.find(name);
  if (found == topics_.end() || found->second->error_code == kafka::ErrorCode::kUnknownTopicOrPartition)
    co_await refuse(Code::kNoTopic, fmt::format("The topic '{}' does not exist.", name));
  co_await check(found->second->error_code, fmt::format("use the topic '{}'", name));
  co_return found->second;
}

Task<TopicRef> Client::topic(const std::string& name) {
  return find_topic(name, false);
}

Task<TopicRef> Client::current_topic(const std::string& name) {
  topics_.erase(name);
  return topic(name);
}

Task<TopicRef> Client::topic_or_new(const std::string& name) {
  auto step = [&] { return find_topic(name, true); };
  co_return co_await insist(step);
}

Task<std::vector<TopicRef>> Client::all_topics() {
  kafka::MetadataRequest request;
  request.topics.reset();
  auto response = co_await ask_metadata(request);
  std::vector<TopicRef> all;
  for (auto& topic : response.topics)
    all.push_back(std::make_shared<const kafka::MetadataResponse::Topic>(std::move(topic)));
  co_return all;
}

Task<std::vector<std::int32_t>> Client::running_brokers() {
  const kafka::MetadataRequest request;
  const auto response = co_await ask_metadata(request);
  std::vector<std::int32_t> ids;
  for (const auto& broker : response.brokers) ids.push_back(broker.node_id);
  co_return ids;
}

Task<std::int32_t> Client::leader_of(const TopicPartition& partition) {
  const TopicRef found = co_await topic(partition.topic);
  co_await partition_in(*found, partition.partition);
  const std::int32_t leader = found->partitions[partition.partition].leader_id;
  if (leader < 0)
    co_await check(kafka::ErrorCode::kLeaderNotAvailable,
                   fmt::format("reach partition {} of the topic '{}'", partition.partition, partition.topic));
  co_return leader;
}

Task<std::map<std::int32_t, std::vector<TopicPartition>>> Client::by_leader(
    std::vector<TopicPartition> partitions) {
  std::set<std::string> names;
  for (const TopicPartition& one : partitions) names.insert(one.topic);
  const Task<> loading = load_topics(std::move(names), false);
  co_await loading;
  std::map<std::int32_t, std::vector<TopicPartition>> led;
  for (TopicPartition& one : partitions) {
    const auto found = topics_.find(one.topic);
    if (found == topics_.end() || !partition_in(*found->second, one.partition)) continue;
    if (const std::int32_t leader = found->second->partitions[one.partition].leader_id; leader >= 0)
      led[leader].push_back(std::move(one));
  }
  co_return led;
}

Task<kafka::Partitioner> Client::partitioner_of(const kafka::MetadataResponse::Topic& topic) {
  constexpr std::int8_t kOfTopic = 2;
  if (const auto known = partitioners_.find(topic.topic_id); known != partitioners_.end())
    co_return known->second;
  kafka::DescribeConfigsRequest request;
  request.resources.push_back({kOfTopic, *topic.name, std::vector{std::string(metadata::kKeyPartitioner)}});
  const auto response = co_await call(home(), request, 4);
  const auto& result = *co_await only_entry(response.results);
  co_await check(result.error_code, fmt::format("use the topic '{}'", *topic.name), result.error_message);
  const auto& setting = *co_await only_entry(result.configs);
  const auto partitioner =
      kafka::partitioner_named(setting.value.value_or("")).value_or(kafka::Partitioner::kMurmur2);
  partitioners_[topic.topic_id] = partitioner;
  co_return partitioner;
}

Task<std::int32_t> Client::coordinator_of(const std::string& group) {
  kafka::FindCoordinatorRequest request;
  request.key = group;
  const auto response = co_await call(home(), request, 3);
  co_await check(response.error_code, fmt::format("use the group '{}'", group));
  co_return response.node_id;
}

Task<std::string> Client::cluster_id() {
  if (cluster_id_.empty()) {
    const kafka::DescribeClusterRequest request;
    const auto response = co_await call(home(), request, 0);
    if (response.cluster_id.empty())
      co_await refuse(Code::kUnavailable, "The cluster has no id yet. Try again.");
    cluster_id_ = response.cluster_id;
  }
  co_return cluster_id_;
}

std::vector<TopicPartition> partitions_of(const kafka::MetadataResponse::Topic& topic) {
  std::vector<TopicPartition> all;
  for (const auto& partition : topic.partitions) all.push_back({*topic.name, partition.partition_index});
  return all;
}

Outcome<TopicPartition> partition_in(const kafka::MetadataResponse::Topic& topic, std::int64_t number) {
  if (number >= 0 && number < std::ssize(topic.partitions))
    return TopicPartition{*topic.name, static_cast<std::int32_t>(number)};
  return refuse(Code::kNoPartition, fmt::format("The topic '{}' has the partitions 0 to {}, not {}.",
                                                *topic.name, std::ssize(topic.partitions) - 1, number));
}

}  // namespace kontiki::remote
