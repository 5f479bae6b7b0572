#include "client/requests/offsets.h"

#include "client/connection/rdkafka.h"
#include "kafka/messages/list_offsets.h"

#include <fmt/format.h>

#include <array>
#include <map>
#include <optional>
#include <string_view>

namespace kontiki::client {
namespace {

constexpr std::size_t kPartitionsMany = 1000;

// What is there at a time, or at kLatestTime or kEarliestTime.
struct FoundOffset {
  std::int64_t offset = -1;
  rd_kafka_resp_err_t error = RD_KAFKA_RESP_ERR__UNKNOWN_PARTITION;
};

bool reads_uncommitted(Client& client) {
  std::array<char, 32> level{};
  std::size_t size = level.size();
  return rd_kafka_conf_get(rd_kafka_conf(client.handle()), "isolation.level", level.data(), &size) ==
             RD_KAFKA_CONF_OK &&
         std::string_view(level.data()) == "read_uncommitted";
}

// The same in our own words, a request to each leader: librdkafka's time grows with the square of the partitions.
Outcome<std::vector<FoundOffset>> ask_leaders(Client& client, const std::string& topic,
                                              const std::vector<std::int32_t>& partitions,
                                              std::int64_t timestamp_ms) {
  Routes routes(client);
  if (const auto loaded = routes.load(topic); !loaded) return unexpected(loaded.error());
  auto listed = list_offsets(routes, all_partitions(*routes.topic(topic)), timestamp_ms);
  std::vector<FoundOffset> found;
  for (const std::int32_t partition : partitions) {
    const ListedOffset one = listed[{topic, partition}];
    found.push_back({one.offset, static_cast<rd_kafka_resp_err_t>(one.error)});
  }
  return found;
}

Outcome<std::vector<FoundOffset>> find_offsets(Client& client, const std::string& topic,
                                               const std::vector<std::int32_t>& partitions,
                                               std::int64_t timestamp_ms) {
  if (partitions.empty()) return std::vector<FoundOffset>{};
  if (partitions.size() > kPartitionsMany) return ask_leaders(client, topic, partitions, timestamp_ms);
  const PartitionList list(rd_kafka_topic_partition_list_new(static_cast<int>(partitions.size())));
  for (const std::int32_t partition : partitions)
    rd_kafka_topic_partition_list_add(list.get(), topic.c_str(), partition)->offset = timestamp_ms;
  const auto error =
      rd_kafka_offsets_for_times(client.handle(), list.get(), static_cast<int>(kReachTimeout.count()));
  if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
    return unexpected(client.failure(error, fmt::format("look up offsets of topic '{}'", topic)));
  std::vector<FoundOffset> found;
  for (int i = 0; i < list->cnt; ++i) found.push_back({list->elems[i].offset, list->elems[i].err});
  return found;
}

}  // namespace

std::vector<std::int64_t> query_offsets(Client& client, const std::string& topic,
                                        const std::vector<std::int32_t>& partitions, OffsetKind kind) {
  std::vector<std::int64_t> offsets(partitions.size(), -1);
  const auto found =
      find_offsets(client, topic, partitions, kind == OffsetKind::kLatest ? kLatestTime : kEarliestTime);
  for (std::size_t i = 0; found && i < offsets.size(); ++i)
    if ((*found)[i].error == RD_KAFKA_RESP_ERR_NO_ERROR) offsets[i] = (*found)[i].offset;
  return offsets;
}

Outcome<std::vector<std::int64_t>> query_offsets_at(Client& client, const std::string& topic,
                                                    const std::vector<std::int32_t>& partitions,
                                                    std::int64_t timestamp_ms) {
  const auto found = find_offsets(client, topic, partitions, timestamp_ms);
  if (!found) return unexpected(found.error());
  std::vector<std::int64_t> offsets;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const auto [offset, error] = (*found)[i];
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR)
      return unexpected(client.failure(
          error, fmt::format("look up the timestamp in partition {} of topic '{}'", partitions[i], topic)));
    offsets.push_back(offset < 0 ? RD_KAFKA_OFFSET_END : offset);
  }
  return offsets;
}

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
    request.isolation_level = reads_uncommitted(routes.client()) ? 0 : 1;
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
