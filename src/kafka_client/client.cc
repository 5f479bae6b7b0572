#include "kafka_client/client.h"

#include "base/prng.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/describe_cluster.h"
#include "kafka/messages/describe_configs.h"
#include "kafka/messages/find_coordinator.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/settings/queue_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr std::int64_t kRestUs = 10 * kMillisecondUs;
constexpr std::int64_t kHomeUs = 500 * kMillisecondUs;  // for which insist() stays with one home broker

env::Address address_at(const std::string& host, std::int32_t port) {
  return {host, static_cast<std::uint16_t>(port)};
}

}  // namespace

// ---- connections ----------------------------------------------------------------------------------------

Task<std::unique_ptr<Link>> Client::take_link(std::int32_t node) {
  // The first turn of the loop receives the end of a connection, and the second follows the tasks that this posts.
  if (dialer_->has_resting_loop() && loop().now_us() - given_back_us_ > kRestUs)
    for (int turn = 0; turn < 2; ++turn) co_await loop().pause(0);
  for (auto* links : {&idle_links_, &stale_links_})
    for (auto at = links->find(node); at != links->end(); at = links->find(node)) {
      auto link = std::move(links->extract(at).mapped());
      if (!link->is_closed()) co_return link;
    }
  co_return co_await dialer_->dial(node);
}

void Client::give_back(std::unique_ptr<Link> link) {
  given_back_us_ = loop().now_us();
  const std::int32_t node = link->node();
  idle_links_.emplace(node, std::move(link));
}

Task<std::unique_ptr<Link>> Client::take_link_for(std::int32_t node, kafka::ApiKey key) {
  auto link = co_await take_link(node);
  auto version = link->version_of(key);
  if (!version) give_back(std::exchange(link, nullptr));
  co_await std::move(version);
  co_return link;
}

bool Client::change_home() {
  home_since_us_ = loop().now_us();
  if (!dialer_->change_home()) return false;
  idle_links_.erase(kAnyBroker);
  stale_links_.erase(kAnyBroker);
  return true;
}

std::int64_t retry_pause_us(std::int64_t since_us, std::int64_t now_us) {
  // The jitter keeps clients that have lost a broker together from coming back together.
  Prng prng(static_cast<std::uint64_t>(now_us));
  const auto longest_us = 150 * kMillisecondUs + static_cast<std::int64_t>(prng.below(50 * kMillisecondUs));
  return std::clamp((now_us - since_us) / 2, 5 * kMillisecondUs, longest_us);
}

Task<> Client::before_next_try(const Problem& problem, std::int64_t since_us,
                               std::optional<std::int64_t> patience_us) {
  const std::int64_t spent_us = loop().now_us() - since_us;
  if (!problem.passes() || spent_us >= patience_us.value_or(patience_us_)) co_await unexpected(problem);
  co_await loop().pause(retry_pause_us(since_us, loop().now_us()));
  forget_topics();
  // A broker that is cut off answers with errors that pass. Another broker may know better.
  if (loop().now_us() - std::max(since_us, home_since_us_) >= kHomeUs) change_home();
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

// ---- features -------------------------------------------------------------------------------------------

Task<kafka::ApiVersionsResponse> Client::ask_features() {
  const kafka::ApiVersionsRequest request{"kontiki", "1"};
  auto step = [&] {
    return checked(ask_any(request), "list the features of the cluster", Need(AclOperation::kDescribe));
  };
  co_return co_await insist(step);
}

Task<bool> Client::serves(kafka::ApiKey key) {
  const auto features = co_await ask_features();
  for (const auto& api : features.api_keys)
    if (static_cast<kafka::ApiKey>(api.api_key) == key)
      co_return version_for(key, ServedVersions{{key, {api.min_version, api.max_version}}}).has_value();
  co_return false;
}

Task<bool> Client::is_kontiki() {
  co_return kontiki_level_in(co_await ask_features()).has_value();
}

Task<> Client::require_kontiki(std::string_view action) {
  if (!co_await is_kontiki())
    co_await check(kafka::ErrorCode::kUnsupportedVersion, action,
                   "only Kontiki offers that, and this cluster is not Kontiki");
}

Task<std::uint32_t> Client::feature_level() {
  co_return kontiki_level_in(co_await ask_features()).value_or(0);
}

// ---- topics and leaders ---------------------------------------------------------------------------------

void Client::forget_topics() {
  topics_.clear();
  partitioners_.clear();
}

// A broker that is cut off closes the connection instead of answering this request.
Task<kafka::MetadataResponse> Client::ask_metadata(const kafka::MetadataRequest& request) {
  using Response = kafka::MetadataResponse;
  const auto asking = ask_any(request);
  auto response = co_await attempt(asking);
  if (!response) {
    const Problem problem = co_await dialer_->explain(response.error());
    co_await unexpected(problem);
  }
  for (const auto& broker : response->brokers)
    dialer_->learn(broker.node_id, address_at(broker.host, broker.port));
  std::ranges::sort(response->brokers, {}, &Response::Broker::node_id);
  std::ranges::sort(response->topics, {}, &Response::Topic::name);
  for (auto& topic : response->topics) {
    std::ranges::sort(topic.partitions, {}, &Response::Partition::partition_index);
    // A stranded partition names a broker only so that Kafka's clients get an error from it.
    for (auto& one : topic.partitions)
      if (one.error_code == kafka::ErrorCode::kLeaderNotAvailable && std::exchange(one.leader_id, -1) >= 0)
        one.error_code = kafka::ErrorCode::kCorruptMessage;
  }
  co_return std::move(*response);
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

std::string Client::known_name_of(const Uuid& topic_id) const {
  for (const auto& [name, one] : topics_)
    if (one->topic_id == topic_id) return name;
  return "";
}

Outcome<> Client::check_needing(kafka::ErrorCode error, std::string_view action, const Need& need) const {
  return check(error, action, need.reason_for(error, dialer_->user()));
}

Task<TopicRef> Client::find_topic(const std::string& name, bool may_create) {
  if (const auto known = topics_.find(name); known != topics_.end() &&
                                             known->second->error_code == kafka::ErrorCode::kNone &&
                                             loop().now_us() - topics_since_us_ <= kSecondUs)
    co_return known->second;
  std::set<std::string> names{name};
  const Task<> loading = load_topics(std::move(names), may_create);
  co_await loading;
  const auto found = topics_.find(name);
  if (found == topics_.end() || found->second->error_code == kafka::ErrorCode::kUnknownTopicOrPartition)
    co_await refuse(Code::kNoTopic, fmt::format("The topic '{}' does not exist.", name));
  const kafka::ErrorCode error = found->second->error_code;
  if (may_create && error == kafka::ErrorCode::kTopicAuthorizationFailed) {
    // Only writers create topics. A user who learns that the topic is missing lacks the permission to create it.
    const Task<TopicRef> looking = find_topic(name, false);
    const Outcome<TopicRef> seen = co_await attempt(looking);
    const Need need(
        !seen && seen.error().code == Code::kNoTopic ? AclOperation::kCreate : AclOperation::kWrite, name);
    co_await check_needing(error, fmt::format("use the topic '{}'", name), need);
  }
  co_await check_needing(error, fmt::format("use the topic '{}'", name), Need(AclOperation::kDescribe, name));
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

Outcome<> Client::check_not_stranded(const std::vector<TopicPartition>& partitions) const {
  for (const TopicPartition& one : partitions) {
    const auto found = topics_.find(one.topic);
    if (found == topics_.end() || !partition_in(*found->second, one.partition)) continue;
    if (found->second->partitions[one.partition].error_code == kafka::ErrorCode::kCorruptMessage)
      return refuse(
          Code::kKafka,
          fmt::format(
              "Cannot read partition {} of the topic '{}': it has lost data, and cannot elect a leader. "
              "`kontiki cluster health` shows how `kontiki recover` lets it go on.",
              one.partition, one.topic));
  }
  return {};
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

namespace {

constexpr std::array kKeySettings{metadata::kKeyPartitioner, metadata::kQueuePartitioners,
                                  metadata::kQueueEnable, metadata::kQueueOrdered};

Task<metadata::Configs> key_settings_of(Client& client, const std::string& topic,
                                        std::span<const std::string_view> names) {
  constexpr std::int8_t kOfTopic = 2;
  kafka::DescribeConfigsRequest request;
  request.resources.push_back({kOfTopic, topic, std::vector<std::string>(names.begin(), names.end())});
  const auto response = co_await client.ask_any(request);
  const auto& result = *co_await only_entry(response.results);
  co_await check(result.error_code, fmt::format("use the topic '{}'", topic), result.error_message);
  metadata::Configs settings;
  for (const auto& setting : result.configs) settings[setting.name] = setting.value.value_or("");
  settings.emplace(metadata::kQueuePartitioners, metadata::kAnyPartitioner);  // Kafka lacks the setting
  co_return settings;
}

}  // namespace

Task<std::optional<kafka::Partitioner>> Client::key_rule_of(const std::string& topic) {
  const auto names = std::span(kKeySettings).first(1);
  const metadata::Configs settings = co_await key_settings_of(*this, topic, names);
  co_return kafka::partitioner_named(metadata::key_partitioner_of(settings));
}

std::optional<kafka::Partitioner> Client::known_partitioner_of(
    const kafka::MetadataResponse::Topic& topic) const {
  const auto known = partitioners_.find(topic.topic_id);
  return known == partitioners_.end() ? std::nullopt : std::optional(known->second);
}

Task<kafka::Partitioner> Client::partitioner_of(const kafka::MetadataResponse::Topic& topic) {
  if (const auto known = known_partitioner_of(topic)) co_return *known;
  const metadata::Configs settings = co_await key_settings_of(*this, *topic.name, kKeySettings);
  const auto rule =
      kafka::partitioner_named(metadata::key_partitioner_of(settings)).value_or(kafka::Partitioner::kMurmur2);
  // The next job may change the rule of an ordered queue that is still learning.
  if (metadata::partitioners_of_queue(settings, topic.partitions.size()).size() < 2)
    partitioners_[topic.topic_id] = rule;
  co_return rule;
}

Task<std::int32_t> Client::coordinator_of(const std::string& key, CoordinatorOf kind) {
  const kafka::FindCoordinatorRequest request{key, static_cast<std::int8_t>(kind), {}};
  const auto response = co_await ask_any(request);
  const char* noun = kind == CoordinatorOf::kGroup ? "group" : "transactional id";
  co_await check_needing(response.error_code, fmt::format("use the {} '{}'", noun, key),
                         Need(AclOperation::kDescribe, "", key));
  dialer_->learn(response.node_id, address_at(response.host, response.port));
  co_return response.node_id;
}

Task<std::string> Client::cluster_id() {
  if (cluster_id_.empty()) {
    const kafka::DescribeClusterRequest request;
    const auto response = co_await call(home(), request);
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

}  // namespace kontiki::kafka_client
