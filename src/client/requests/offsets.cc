#include "client/requests/offsets.h"

#include "client/connection/rdkafka.h"
#include "kafka/messages/list_offsets.h"

#include <fmt/format.h>

#include <array>
#include <map>
#include <optional>
#include <string_view>

namespace kontiki::client {

std::map<TopicPartition, ListedOffset> list_offsets(Routes& routes,
                                                    const std::set<TopicPartition>& partitions,
                                                    std::int64_t timestamp_ms) {
  std::map<TopicPartition, ListedOffset> listed;
  std::map<const BrokerInfo*, kafka::ListOffsetsRequest> requests;
  for (const TopicPartition& one : partitions) {
    listed[one] = {};
    const BrokerInfo* leader = routes.leader(one);
    if (leader == nullptr) continue;
    auto& topics = requests[leader].topics;
    if (topics.empty() || topics.back().name != one.topic) topics.push_back({one.topic, {}});
    topics.back().partitions.push_back({one.partition, -1, timestamp_ms});
  }
  for (auto& [leader, request] : requests) {
    request.isolation_level = static_cast<std::int8_t>(isolation_of(routes.client()));
    const auto answer = routes.to(*leader).call(request, 3);
    if (!answer) continue;
    for (const auto& topic : answer->topics)
      for (const auto& one : topic.partitions)
        listed[{topic.name, one.partition_index}] = {
            one.error_code == kafka::ErrorCode::kNone ? one.offset : -1, one.error_code};
  }
  return listed;
}

Outcome<OffsetRanges> log_ranges(Routes& routes, const std::string& topic,
                                 const std::vector<std::int32_t>& partitions) {
  if (const auto loaded = routes.load(topic); !loaded) return unexpected(loaded.error());
  const auto chosen = choose_partitions(*routes.topic(topic), partitions);
  if (!chosen) return unexpected(chosen.error());
  std::set<TopicPartition> wanted;
  for (const std::int32_t partition : *chosen) wanted.insert({topic, partition});
  OffsetRanges ranges;
  const auto done = routes.insist(fmt::format("look up the offsets of topic '{}'", topic), [&]() -> Answered {
    for (const std::int64_t which : {kEarliestTime, kLatestTime})
      for (const auto& [one, listed] : list_offsets(routes, wanted, which)) {
        if (listed.error != kafka::ErrorCode::kNone)
          return routes.load(topic) ? Answered(listed.error) : std::nullopt;
        (which == kLatestTime ? ranges[one.partition].end : ranges[one.partition].begin) = listed.offset;
      }
    return kafka::ErrorCode::kNone;
  });
  if (!done) return unexpected(done.error());
  return ranges;
}

Outcome<std::unique_ptr<Client>> connect_inspector(const std::string& brokers) {
  return Client::connect(RD_KAFKA_CONSUMER, brokers, {{"isolation.level", "read_uncommitted"}});
}

}  // namespace kontiki::client
