#include "client/requests/queue_admin.h"

#include "kafka/messages/api_versions.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::client {

Outcome<bool> has_queue_requests(Routes& routes) {
  bool is_offered = false;
  const auto attempt = [&](const BrokerInfo& broker) -> Answered {
    const auto answer = routes.to(broker).call(kafka::ApiVersionsRequest{"kontiki", "1"}, 3);
    if (!answer) return std::nullopt;
    is_offered = std::ranges::any_of(answer->finalized_features,
                                     [](const auto& one) { return one.name == kafka::kOwnApisFeature; });
    return answer->error_code;
  };
  const auto asked = routes.at_any_broker("list the features of the cluster", attempt);
  if (!asked) return unexpected(asked.error());
  return is_offered;
}

Outcome<void> require_queue_requests(Routes& routes) {
  const auto is_offered = has_queue_requests(routes);
  if (!is_offered) return unexpected(is_offered.error());
  if (*is_offered) return {};
  return failed(
      ExitCode::kRefused,
      "this cluster does not offer this command yet; run every broker with this version of Kontiki and with --share-groups true");
}

Outcome<void> at_leader(Routes& routes, const TopicPartition& partition, const std::string& what,
                        const Routes::BrokerAttempt& attempt) {
  bool is_stale = routes.topic(partition.topic) == nullptr;
  return routes.insist(what, [&]() -> Answered {
    if (std::exchange(is_stale, true) && !routes.load(partition.topic)) return std::nullopt;
    const BrokerInfo* leader = routes.leader(partition);
    return leader == nullptr ? kafka::ErrorCode::kLeaderNotAvailable : attempt(*leader);
  });
}

ShareRecords describe_share_records(Routes& routes, const std::string& group,
                                    const std::set<TopicPartition>& partitions, std::int32_t ranges_max) {
  ShareRecords all;
  std::map<const BrokerInfo*, kafka::DescribeShareRecordsRequest> by_leader;
  for (const TopicPartition& one : partitions) {
    all[one].error_code = kafka::ErrorCode::kLeaderNotAvailable;
    auto& topics = by_leader[routes.leader(one)].topics;
    if (topics.empty() || topics.back().name != one.topic) topics.push_back({one.topic, {}});
    topics.back().partitions.push_back(one.partition);
  }
  by_leader.erase(nullptr);
  for (auto& [leader, request] : by_leader) {
    request.group_id = group;
    request.ranges_max = ranges_max;
    auto answer = routes.to(*leader).call(request, 0);
    if (!answer) continue;
    for (const auto& topic : request.topics)
      for (const std::int32_t number : topic.partitions)
        if (answer->error_code != kafka::ErrorCode::kNone)
          all[{topic.name, number}].error_code = answer->error_code;
    for (auto& topic : answer->topics)
      for (auto& one : topic.partitions) all[{topic.name, one.partition_index}] = std::move(one);
  }
  return all;
}

Outcome<std::map<TopicPartition, std::int64_t>> share_starts(Routes& routes, const std::string& group,
                                                             std::set<TopicPartition> partitions) {
  constexpr std::size_t kPartitionsInARequest = 2000;
  std::map<TopicPartition, std::int64_t> starts;
  while (!partitions.empty()) {
    std::set<TopicPartition> open;
    while (!partitions.empty() && open.size() < kPartitionsInARequest)
      open.insert(partitions.extract(partitions.begin()));
    bool is_stale = false;
    const auto asked = routes.insist(fmt::format("read the offsets of group '{}'", group), [&]() -> Answered {
      if (std::exchange(is_stale, true) && !routes.load()) return std::nullopt;
      kafka::ErrorCode error = kafka::ErrorCode::kNone;
      for (const auto& [at, one] : describe_share_records(routes, group, open, 0)) {
        if (one.error_code != kafka::ErrorCode::kNone) {
          error = one.error_code;
          continue;
        }
        open.erase(at);
        if (one.start_offset < 0) continue;
        starts[at] = one.moving_offset < 0 ? one.start_offset : std::min(one.start_offset, one.moving_offset);
      }
      return error;
    });
    if (!asked) return unexpected(asked.error());
  }
  return starts;
}

Outcome<kafka::ListDelayedResponse> next_delayed_page(Routes& routes, kafka::ListDelayedRequest& request) {
  kafka::ListDelayedResponse page;
  const auto asked = at_leader(routes, {request.topic, request.partition},
                               fmt::format("list the waiting messages of topic '{}'", request.topic),
                               [&](const BrokerInfo& leader) -> Answered {
                                 auto answer = routes.to(leader).call(request, 0);
                                 if (!answer) return std::nullopt;
                                 page = std::move(*answer);
                                 return page.error_code;
                               });
  if (!asked) return unexpected(asked.error());
  if (page.records.empty()) return page;
  request.after_due_ms = page.records.back().due_ms;
  request.after_offset = page.records.back().offset;
  return page;
}

}  // namespace kontiki::client
