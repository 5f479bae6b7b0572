#include "client/connection/routes.h"

#include "client/connection/ask.h"
#include "client/terminal/progress.h"
#include "client/terminal/times.h"
#include "env/network.h"
#include "kafka/messages/api_versions.h"
#include "kafka/messages/find_coordinator.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>

namespace kontiki::client {
namespace {

using kafka::ErrorCode;

constexpr std::chrono::seconds kPatience{15};  // longer than an election
constexpr std::chrono::milliseconds kInsistPause{100};

bool is_missing(ErrorCode error) {
  return error == ErrorCode::kGroupIdNotFound || error == ErrorCode::kUnknownTopicOrPartition ||
         error == ErrorCode::kTransactionalIdNotFound || error == ErrorCode::kResourceNotFound ||
         error == ErrorCode::kBrokerIdNotRegistered;
}

}  // namespace

std::set<TopicPartition> all_partitions(const TopicInfo& topic) {
  std::set<TopicPartition> all;
  for (const PartitionInfo& partition : topic.partitions) all.insert({topic.name, partition.id});
  return all;
}

Outcome<void> Routes::load() {
  auto cluster = client_.cluster();
  if (!cluster) return unexpected(cluster.error());
  cluster_ = std::move(*cluster);
  return {};
}

Outcome<void> Routes::load(const std::string& topic) {
  auto info = client_.topic(topic);
  if (!info) return unexpected(info.error());
  cluster_.brokers = client_.known_brokers();
  cluster_.topics = {std::move(*info)};
  return {};
}

const TopicInfo* Routes::topic(const std::string& name) const {
  const auto found = std::ranges::lower_bound(cluster_.topics, name, {}, &TopicInfo::name);
  return found == cluster_.topics.end() || found->name != name ? nullptr : &*found;
}

const BrokerInfo* Routes::leader(const TopicPartition& partition) const {
  const TopicInfo* info = topic(partition.topic);
  const auto number = static_cast<std::size_t>(partition.partition);
  if (info == nullptr || number >= info->partitions.size()) return nullptr;
  const auto found = std::ranges::find(cluster_.brokers, info->partitions[number].leader, &BrokerInfo::id);
  return found == cluster_.brokers.end() ? nullptr : &*found;
}

RawConnection& Routes::to(const BrokerInfo& broker) {
  constexpr int kSeconds = kReachTimeout / std::chrono::seconds(1);
  // A connection to the empty address fails like any other that cannot be made.
  const env::Address address = env::parse_address(broker.address).value_or(env::Address{});
  return connections_.try_emplace(broker.address, address, kSeconds).first->second;
}

Outcome<void> Routes::insist(const std::string& what, const std::function<Answered()>& attempt) {
  const auto deadline = SteadyClock::now() + kPatience;
  Progress progress(err_, "waiting to");
  while (true) {
    const Answered error = attempt();
    if (error == ErrorCode::kNone) return {};
    const bool is_late = SteadyClock::now() >= deadline;
    if (error && (is_late || !kafka::is_retriable(*error) || is_missing(*error)))
      return unexpected(refused(what, *error));
    if (is_late)
      return unexpected(unanswered(
          client_, fmt::format("cannot {}: no broker has answered within {} s; see `kontiki cluster`", what,
                               kPatience.count())));
    progress.say(what);
    std::this_thread::sleep_for(kInsistPause);
  }
}

Answered Routes::first_answer(const BrokerAttempt& attempt) {
  // A broker that is cut off answers with errors that pass. Another broker may know better.
  const auto is_final = [](Answered error) { return error && !kafka::is_retriable(*error); };
  Answered best = answered_last_ ? attempt(*answered_last_) : std::nullopt;
  if (is_final(best)) return best;
  answered_last_.reset();
  const auto brokers = client_.brokers();
  if (!brokers) return best;
  for (const BrokerInfo& broker : *brokers) {
    if (const Answered error = attempt(broker)) best = error;
    if (!is_final(best)) continue;
    answered_last_ = broker;
    break;
  }
  return best;
}

Outcome<void> Routes::at_any_broker(const std::string& what, const BrokerAttempt& attempt) {
  return insist(what, [&] { return first_answer(attempt); });
}

Outcome<void> Routes::at_coordinator(CoordinatorOf kind, const std::string& key, const std::string& what,
                                     const BrokerAttempt& attempt) {
  const kafka::FindCoordinatorRequest request{key, static_cast<std::int8_t>(kind), {}};
  BrokerInfo coordinator;
  const auto find = [&](const BrokerInfo& broker) -> Answered {
    const auto answer = to(broker).call(request, 3);
    if (!answer) return std::nullopt;
    coordinator = {answer->node_id,
                   env::Address{answer->host, static_cast<std::uint16_t>(answer->port)}.text()};
    return answer->error_code;
  };
  return insist(what, [&] {
    const Answered found = first_answer(find);
    return found == ErrorCode::kNone ? attempt(coordinator) : found;
  });
}

Outcome<void> Routes::at_every_broker(const std::string& what, const BrokerAttempt& attempt) {
  return insist(what, [&]() -> Answered {
    const auto brokers = client_.brokers();
    if (!brokers) return std::nullopt;
    for (const BrokerInfo& broker : *brokers)
      if (const Answered error = attempt(broker); error != ErrorCode::kNone) return error;
    return ErrorCode::kNone;
  });
}

Outcome<std::int16_t> Routes::version_max(kafka::ApiKey key) {
  std::int16_t version = -1;
  const auto asked =
      at_any_broker("list the features of the cluster", [&](const BrokerInfo& broker) -> Answered {
        const auto answer = to(broker).call(kafka::ApiVersionsRequest{}, 0);
        if (!answer) return std::nullopt;
        for (const auto& api : answer->api_keys)
          if (static_cast<kafka::ApiKey>(api.api_key) == key) version = api.max_version;
        return answer->error_code;
      });
  if (!asked) return unexpected(asked.error());
  return version;
}

}  // namespace kontiki::client
