// `kontiki topic list`: all topics with their sizes.
#include "cli/units.h"
#include "client/commands/topic_command.h"
#include "client/connection/client.h"
#include "client/connection/routes.h"
#include "client/requests/offsets.h"
#include "client/terminal/json.h"
#include "client/terminal/table.h"
#include "kafka/messages/describe_log_dirs.h"
#include "metadata/names.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace kontiki::client {
namespace {

struct TopicSize {
  std::int64_t messages = 0;  // counted by offsets; -1: not known
  std::int64_t bytes = 0;     // of one replica of each partition; -1: not known
};

// The size of the largest replica. Brokers that do not answer, or refuse, add nothing.
std::map<TopicPartition, std::int64_t> replica_sizes(Routes& routes) {
  std::map<TopicPartition, std::int64_t> sizes;
  for (const BrokerInfo& broker : routes.cluster().brokers) {
    const auto answer = routes.to(broker).call(kafka::DescribeLogDirsRequest{std::nullopt}, 1);
    if (!answer) continue;
    for (const auto& folder : answer->results)
      for (const auto& topic : folder.topics)
        for (const auto& partition : topic.partitions) {
          std::int64_t& size = sizes[{topic.name, partition.partition_index}];
          size = std::max(size, partition.partition_size);
        }
  }
  return sizes;
}

std::map<std::string, TopicSize> topic_sizes(Routes& routes) {
  std::set<TopicPartition> all;
  for (const TopicInfo& topic : routes.cluster().topics) all.merge(all_partitions(topic));
  auto begins = list_offsets(routes, all, kEarliestTime);
  auto ends = list_offsets(routes, all, kLatestTime);
  const auto bytes = replica_sizes(routes);
  std::map<std::string, TopicSize> sizes;
  for (const TopicPartition& one : all) {
    TopicSize& size = sizes[one.topic];
    const std::int64_t begin = begins[one].offset, end = ends[one].offset;
    const bool is_counted =
        size.messages >= 0 && begin >= 0 && end >= 0 && !metadata::is_internal_topic(one.topic);
    size.messages = is_counted ? size.messages + end - begin : -1;
    size.bytes = size.bytes >= 0 && bytes.contains(one) ? size.bytes + bytes.at(one) : -1;
  }
  return sizes;
}

}  // namespace

int run_topic_list(Io& io, const TopicOptions& options) {
  const auto client = connect_inspector(options.brokers);
  if (!client) return fail(io, client.error());
  Routes routes(**client, io.err);
  if (const auto loaded = routes.load(); !loaded) return fail(io, loaded.error());
  if (options.names_only) {
    for (const TopicInfo& topic : routes.cluster().topics) fmt::print(io.out, "{}\n", topic.name);
    return 0;
  }
  std::map<std::string, TopicSize> sizes;
  if (!options.json || options.with_sizes) sizes = topic_sizes(routes);
  Table table({"topic", "partitions", "replication factor", "messages", "size"});
  json::array all;
  for (const TopicInfo& topic : routes.cluster().topics) {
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
  return 0;
}

}  // namespace kontiki::client
