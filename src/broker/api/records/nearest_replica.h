// The replica that answers a consumer with `client.rack` (KIP-392; docs/design/paths.md). The leader sends
// the consumer to a follower in its rack, and a follower that cannot answer sends it back. Runs on the partition's shard.
#pragma once

#include "broker/replicas/partition_host.h"
#include "metadata/cluster.h"

#include <span>
#include <string_view>
#include <vector>

namespace kontiki::broker {

// Sorted. Empty without a rack: then only leaders answer.
std::vector<NodeId> brokers_in_rack(const metadata::Cluster& cluster, std::string_view rack);

// As PartitionReader::fetch(), for a consumer in the rack of the brokers `near`, which is not empty.
FetchAnswer fetch_nearest(PartitionHost& host, std::span<const NodeId> near,
                          const kafka::FetchRequest::Partition& want, std::int8_t isolation_level,
                          const PartitionReader::FetchLimits& limits);

// The answer to such a consumer from a broker that does not lead the partition and does not serve it.
FetchAnswer send_to_leader(ShardContext& shard, LogId log_id, const kafka::FetchRequest::Partition& want);

}  // namespace kontiki::broker
