// DescribeLogDirs (API key 35): this broker's one folder of data: the size of each replica in it, and the
// room on its volume.

#include "kafka/messages/describe_log_dirs.h"

#include "base/log.h"
#include "broker/api/handlers.h"
#include "broker/cluster/cluster_node.h"
#include "broker/cluster/health/disk_watch.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/replica_host.h"
#include "broker/replicas/replicas.h"
#include "broker/shard/gather.h"
#include "broker/shard/shard_context.h"
#include "broker/tier/tiers.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

namespace kontiki::broker {
namespace {

struct DescribeLogDirsLookup {
  std::size_t shard = 0;
  LogId log_id;
  std::string topic;
  std::int32_t partition = 0;
  std::optional<std::uint64_t> bytes;  // none: there is no replica here
  std::optional<Tiers::Figures> tier = {};
};

void look_up(ShardContext& shard, DescribeLogDirsLookup& lookup) {
  ReplicaHost* host = shard.replicas().replica(lookup.log_id);
  if (host != nullptr && host->replica() != nullptr) lookup.bytes = host->replica()->size_bytes();
  const PartitionHost* messages = shard.host(lookup.log_id);
  if (lookup.bytes && messages != nullptr && messages->partition().is_tiered())
    lookup.tier = shard.tiers().figures_of(*messages);
}

using WantedLogDirs = std::map<std::string, std::optional<std::set<std::int32_t>>>;  // none: all partitions

std::vector<DescribeLogDirsLookup> lookups_of(const ShardContext& shard,
                                              const kafka::DescribeLogDirsRequest& request) {
  WantedLogDirs wanted;
  if (request.topics) {
    for (const auto& topic : *request.topics) {
      auto& partitions = wanted[topic.topic];
      if (!partitions) partitions.emplace();
      partitions->insert(topic.partitions.begin(), topic.partitions.end());
    }
  } else {
    for (const auto& [name, topic] : shard.cluster().topics()) wanted[name] = std::nullopt;
  }
  std::vector<DescribeLogDirsLookup> lookups;
  for (const auto& [name, partitions] : wanted) {
    const auto* topic = shard.cluster().topic(name);
    if (topic == nullptr) continue;
    std::int32_t number = -1;
    for (const auto& info : topic->partitions) {
      ++number;
      if (partitions && !partitions->contains(number)) continue;
      lookups.push_back({shard.shard_of(info.log_id), info.log_id, name, number, std::nullopt});
    }
  }
  return lookups;
}

kafka::DescribeLogDirsResponse::Result folder_of(ShardContext& shard,
                                                 const std::vector<DescribeLogDirsLookup>& found,
                                                 bool includes_floor, bool includes_tier) {
  kafka::DescribeLogDirsResponse::Result folder;
  folder.log_dir = shard.options().data_dir;
  for (const DescribeLogDirsLookup& replica : found) {
    if (!replica.bytes) continue;
    if (folder.topics.empty() || folder.topics.back().name != replica.topic)
      folder.topics.push_back({replica.topic, {}});
    folder.topics.back().partitions.push_back(
        {.partition_index = replica.partition, .partition_size = static_cast<std::int64_t>(*replica.bytes)});
    if (!includes_tier || !replica.tier) continue;
    auto& shown = folder.topics.back().partitions.back();
    shown.bucket_bytes = replica.tier->bucket_bytes;
    shown.upload_lag_messages = replica.tier->lag_messages;
    shown.upload_lag_ms = replica.tier->lag_ms.value_or(-1);
  }
  if (const auto space = shard.broker().disk().space(folder.log_dir)) {
    folder.total_bytes = static_cast<std::int64_t>(space->total_bytes);
    folder.usable_bytes = static_cast<std::int64_t>(space->usable_bytes);
    const std::uint64_t floor_bytes =
        DiskFloors::of(space->total_bytes, shard.shard_count(), shard.options().node).little_bytes;
    if (includes_floor)
      folder.floor_bytes = static_cast<std::int64_t>(
          std::max(floor_bytes, shard.is_disk_full(shard.self()) ? space->usable_bytes : 0));
  } else {
    log(LogLevel::kWarning, "Cannot read the free space of {}: {}.", folder.log_dir,
        env::to_string(space.error()));
  }
  return folder;
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeLogDirsRequest request,
            Respond<kafka::DescribeLogDirsResponse> respond) {
  ShardContext& shard = context.shard;
  gather<DescribeLogDirsLookup>(
      shard, lookups_of(shard, request), &look_up,
      [&shard, includes_floor = request.include_floor, includes_tier = request.include_tier,
       respond = std::move(respond)](const std::vector<DescribeLogDirsLookup>& found) mutable {
        kafka::DescribeLogDirsResponse response;
        response.results.push_back(folder_of(shard, found, includes_floor, includes_tier));
        respond(response);
      });
}

}  // namespace kontiki::broker
