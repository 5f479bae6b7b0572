#include "client/requests/offsets.h"

#include "client/connection/ask.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/metadata.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <string_view>
#include <unordered_map>

namespace kontiki::client {
namespace {

constexpr std::int64_t kLatest = -1;  // as the protocol has it
constexpr std::int64_t kEarliest = -2;
constexpr int kPollMs = 100;
constexpr std::size_t kPartitionsMany = 1000;

// What is there at a time, or at kLatest or kEarliest.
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
std::vector<FoundOffset> ask_leaders(Client& client, const std::string& topic,
                                     const std::vector<std::int32_t>& partitions, std::int64_t timestamp_ms) {
  constexpr std::int16_t kMetadata = 12, kListOffsets = 4;
  constexpr int kSeconds = 5;
  std::vector<FoundOffset> found(partitions.size());
  kafka::MetadataRequest about;
  about.allow_auto_topic_creation = false;
  about.topics->push_back({Uuid{}, topic});
  const auto cluster = ask(client, about, kMetadata, kSeconds);
  if (!cluster || cluster->topics.empty()) return found;
  std::unordered_map<std::int32_t, std::int32_t> leaders;
  for (const auto& one : cluster->topics.front().partitions) leaders[one.partition_index] = one.leader_id;
  std::unordered_map<std::int32_t, std::size_t> places;
  std::map<std::int32_t, kafka::ListOffsetsRequest> requests;  // by leader
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    places[partitions[i]] = i;
    const auto leader = leaders.find(partitions[i]);
    if (leader == leaders.end() || leader->second < 0) continue;
    kafka::ListOffsetsRequest& request = requests[leader->second];
    if (request.topics.empty()) {
      request.topics.push_back({topic, {}});
      request.isolation_level = reads_uncommitted(client) ? 0 : 1;
    }
    request.topics.front().partitions.push_back({partitions[i], -1, timestamp_ms});
  }
  for (const auto& broker : cluster->brokers) {
    const auto request = requests.find(broker.node_id);
    if (request == requests.end()) continue;
    const env::Address address{broker.host, static_cast<std::uint16_t>(broker.port)};
    const auto answer = raw_call(address, request->second, kListOffsets, kSeconds);
    if (!answer || answer->topics.empty()) continue;
    for (const auto& one : answer->topics.front().partitions)
      if (const auto place = places.find(one.partition_index); place != places.end())
        found[place->second] = {one.offset, static_cast<rd_kafka_resp_err_t>(one.error_code)};
  }
  return found;
}

Outcome<std::vector<FoundOffset>> list_offsets(Client& client, const std::string& topic,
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
      list_offsets(client, topic, partitions, kind == OffsetKind::kLatest ? kLatest : kEarliest);
  for (std::size_t i = 0; found && i < offsets.size(); ++i)
    if ((*found)[i].error == RD_KAFKA_RESP_ERR_NO_ERROR) offsets[i] = (*found)[i].offset;
  return offsets;
}

Outcome<std::vector<std::int64_t>> query_offsets_at(Client& client, const std::string& topic,
                                                    const std::vector<std::int32_t>& partitions,
                                                    std::int64_t timestamp_ms) {
  const auto found = list_offsets(client, topic, partitions, timestamp_ms);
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

// ---- the last messages ----------------------------------------------------------------------------------

namespace {

using Clock = std::chrono::steady_clock;

// Reads offsets [begin, end) of one partition.
struct Stretch {
  std::int32_t partition = 0;
  std::int64_t begin = 0;
  std::int64_t end = 0;
  std::vector<std::int64_t> messages;  // the offsets that have one
};

// Reads all of them at once. False: some broker does not answer.
bool read_offsets(Client& client, const std::string& topic_name, std::vector<Stretch>& stretches) {
  const TopicHandle topic(rd_kafka_topic_new(client.handle(), topic_name.c_str(), nullptr));
  const Queue queue(rd_kafka_queue_new(client.handle()));
  std::map<std::int32_t, Stretch*> open;
  for (Stretch& stretch : stretches)
    if (stretch.begin < stretch.end &&
        rd_kafka_consume_start_queue(topic.get(), stretch.partition, stretch.begin, queue.get()) == 0)
      open[stretch.partition] = &stretch;
  const auto deadline = Clock::now() + kReachTimeout;
  while (!open.empty() && Clock::now() < deadline) {
    const Message message(rd_kafka_consume_queue(queue.get(), kPollMs));
    if (!message) continue;
    const auto stretch = open.find(message->partition);
    if (stretch == open.end()) continue;
    const bool is_message = message->err == RD_KAFKA_RESP_ERR_NO_ERROR;
    if (is_message && message->offset < stretch->second->end)
      stretch->second->messages.push_back(message->offset);
    const bool is_read = is_message ? message->offset + 1 >= stretch->second->end
                                    : message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF;
    if (!is_read) continue;
    rd_kafka_consume_stop(topic.get(), message->partition);
    open.erase(stretch);
  }
  for (const auto& [partition, stretch] : open) rd_kafka_consume_stop(topic.get(), partition);
  return open.empty();
}

}  // namespace

std::vector<std::int64_t> offsets_of_last(Client& client, const std::string& topic,
                                          const std::vector<std::int32_t>& partitions, std::int64_t count) {
  const auto earliest = query_offsets(client, topic, partitions, OffsetKind::kEarliest);
  const auto latest = query_offsets(client, topic, partitions, OffsetKind::kLatest);
  std::vector<std::int64_t> starts;
  std::map<std::int32_t, std::size_t> places;
  std::vector<Stretch> open;
  for (std::size_t i = 0; i < partitions.size(); ++i) {
    const bool is_known = earliest[i] >= 0 && latest[i] >= 0;
    // RD_KAFKA_OFFSET_TAIL would begin before the log where it has fewer.
    starts.push_back(is_known ? std::max(earliest[i], latest[i] - count) : RD_KAFKA_OFFSET_TAIL(count));
    places[partitions[i]] = i;
    if (is_known && count <= kMessagesSought) open.push_back({partitions[i], starts[i], latest[i], {}});
  }
  std::vector<std::int64_t> missing(partitions.size(), count);
  while (!open.empty() && read_offsets(client, topic, open)) {
    std::vector<Stretch> before;
    for (const Stretch& stretch : open) {
      const std::size_t i = places[stretch.partition];
      const auto found = static_cast<std::int64_t>(stretch.messages.size());
      starts[i] = found >= missing[i] ? stretch.messages[static_cast<std::size_t>(found - missing[i])]
                                      : stretch.begin;
      missing[i] -= found;
      if (missing[i] <= 0 || stretch.begin <= earliest[i]) continue;
      const std::int64_t length = 2 * std::max(count, stretch.end - stretch.begin);
      before.push_back({stretch.partition, std::max(earliest[i], stretch.begin - length), stretch.begin, {}});
    }
    open = std::move(before);
  }
  return starts;
}

}  // namespace kontiki::client
