// DescribeProducers (API key 61): the producers that a replica remembers. Tools ask the leader, or the broker
// that they are told to.

#include "kafka/messages/describe_producers.h"

#include "broker/api/handlers.h"
#include "broker/replicas/partition_host.h"
#include "broker/shard/gather.h"
#include "broker/shard/shard_context.h"
#include "metadata/names.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using DescribeProducersAnswer = kafka::DescribeProducersResponse::Partition;

struct DescribeProducersLookup {
  std::size_t shard = 0;
  LogId log_id;
  std::size_t topic = 0;      // place in the response
  std::size_t partition = 0;  // likewise
  DescribeProducersAnswer answer;
};

void look_up(ShardContext& shard, DescribeProducersLookup& lookup) {
  const PartitionHost* host = shard.host(lookup.log_id);
  if (host == nullptr || (host->leads() && !host->serves())) {
    lookup.answer.error_code = ErrorCode::kNotLeaderOrFollower;
    return;
  }
  const auto& table = host->partition().producers();
  for (const auto& [offset, id] : table.by_age()) {
    const partition::Producer* producer = table.find(id);
    const auto first_offset = host->partition().transactions().first_offset(id);
    // -1: the epoch of a transaction's coordinator is not kept.
    lookup.answer.active_producers.push_back(
        {.producer_id = id.value,
         .producer_epoch = producer->epoch(),
         .last_sequence = producer->last().last_sequence,
         .last_timestamp = producer->last().max_timestamp,
         .coordinator_epoch = -1,
         .current_txn_start_offset = first_offset.value_or(kNoOffset).value});
  }
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeProducersRequest request,
            Respond<kafka::DescribeProducersResponse> respond) {
  ShardContext& shard = context.shard;
  kafka::DescribeProducersResponse response;
  std::vector<DescribeProducersLookup> lookups;
  // Each once, however often it is named: what is known of it is much larger than its name.
  std::map<std::string_view, std::set<std::int32_t>> seen;
  for (const auto& topic : request.topics) {
    auto& to = response.topics.emplace_back();
    to.name = topic.name;
    auto& numbers = seen[topic.name];
    for (const std::int32_t number : topic.partition_indexes) {
      if (!numbers.insert(number).second) continue;
      DescribeProducersAnswer answer;
      answer.partition_index = number;
      const auto* info = shard.cluster().partition(topic.name, number);
      if (info == nullptr)
        answer.error_code = ErrorCode::kUnknownTopicOrPartition;
      else if (!metadata::is_internal_topic(topic.name))  // a coordinator's log has no producers
        lookups.push_back({shard.shard_of(info->log_id), info->log_id, response.topics.size() - 1,
                           to.partitions.size(), answer});
      to.partitions.push_back(std::move(answer));
    }
  }
  gather<DescribeProducersLookup>(shard, std::move(lookups), &look_up,
                                  [&shard, response = std::move(response), respond = std::move(respond)](
                                      std::vector<DescribeProducersLookup> done) mutable {
                                    for (DescribeProducersLookup& lookup : done)
                                      response.topics[lookup.topic].partitions[lookup.partition] =
                                          std::move(lookup.answer);
                                    for (const auto& topic : response.topics)
                                      for (const auto& partition : topic.partitions)
                                        shard.count_error(partition.error_code);
                                    respond(response);
                                  });
}

}  // namespace kontiki::broker
