// `kontiki topic list`: all topics with their sizes.
#include "cli/units.h"
#include "commands/terminal/shared.h"
#include "commands/topics/topic_command.h"
#include "kafka_client/offsets.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

namespace kontiki::commands {
namespace {

struct TopicSize {
  std::int64_t messages = 0;  // counted by offsets; -1: not known
  std::int64_t bytes = 0;     // of one replica of each partition; -1: not known
};

// The size of the largest replica. Brokers that do not answer, or refuse, add nothing.
kafka_client::Offsets replica_sizes(Session& session, const ClusterInfo& cluster) {
  std::map<std::int32_t, std::vector<TopicPartition>> held;
  for (const TopicInfo& topic : cluster.topics)
    for (const PartitionInfo& partition : topic.partitions)
      for (const std::int32_t node : partition.replicas) held[node].push_back({topic.name, partition.id});
  std::vector<coro::Task<kafka_client::Offsets>> asked;
  for (const BrokerInfo& broker : cluster.brokers)
    if (held.contains(broker.id))
      asked.push_back(kafka_client::sizes_on(session.client(), broker.id, held[broker.id]));
  kafka_client::Offsets sizes;
  for (const auto& one : asked)
    for (const auto& [partition, size] : session.wait(one).value_or(kafka_client::Offsets()))
      sizes[partition] = std::max(sizes[partition], size);
  return sizes;
}

std::map<std::string, TopicSize> topic_sizes(Session& session, const ClusterInfo& cluster) {
  std::vector<TopicPartition> all;
  std::vector<TopicPartition> counted;  // the offsets of an internal topic do not count messages
  for (const TopicInfo& topic : cluster.topics) {
    std::ranges::move(partitions_in(topic), std::back_inserter(all));
    if (!metadata::is_internal_topic(topic.name))
      std::ranges::move(partitions_in(topic), std::back_inserter(counted));
  }
  const auto isolation = kafka_client::Isolation::kUncommitted;
  const auto begins = session
                          .wait(kafka_client::known_offsets_at(session.client(), counted,
                                                               kafka_client::kBeginning, isolation))
                          .value_or(kafka_client::Offsets());
  const auto ends = session.wait(kafka_client::known_ends(session.client(), counted, isolation))
                        .value_or(kafka_client::LogEnds());
  const kafka_client::Offsets bytes = replica_sizes(session, cluster);
  std::map<std::string, TopicSize> sizes;
  for (const TopicPartition& one : all) {
    TopicSize& size = sizes[one.topic];
    const std::int64_t messages = ends.messages_from(one, offset_in(begins, one));
    const bool is_counted = size.messages >= 0 && messages >= 0 && !metadata::is_internal_topic(one.topic);
    size.messages = is_counted ? size.messages + messages : -1;
    size.bytes = size.bytes >= 0 && bytes.contains(one) ? size.bytes + bytes.at(one) : -1;
  }
  return sizes;
}

}  // namespace

Outcome<void> list_topics(Io& io, Session& session, const TopicOptions& options) {
  const auto cluster = session.cluster();
  if (!cluster) return unexpected(cluster.error());
  if (options.names_only) {
    for (const TopicInfo& topic : cluster->topics) fmt::print(io.out, "{}\n", topic.name);
    return {};
  }
  std::map<std::string, TopicSize> sizes;
  if (!options.json || options.with_sizes) sizes = topic_sizes(session, *cluster);
  Table table({"topic", "partitions", "replication factor", "messages", "size"});
  json::array all;
  for (const TopicInfo& topic : cluster->topics) {
    const auto [messages, bytes] = sizes[topic.name];
    table.add({topic.name, std::to_string(topic.partitions.size()),
               std::to_string(topic.replication_factor()), number_text(messages),
               bytes < 0 ? "-" : cli::size_text(bytes)});
    json::object one{{"topic", topic.name},
                     {"partitions", topic.partitions.size()},
                     {"replication_factor", topic.replication_factor()}};
    if (options.with_sizes) one.insert({{"messages", number_json(messages)}, {"bytes", number_json(bytes)}});
    all.push_back(std::move(one));
  }
  print_rows(io.out, options.json, all, table, "no topics");
  return {};
}

}  // namespace kontiki::commands
