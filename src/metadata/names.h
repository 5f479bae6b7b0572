// Topic names: which are legal, which collide, and which are the brokers' own. Pure functions.
#pragma once

#include "model/topic_name.h"

#include <string>
#include <string_view>

namespace kontiki::metadata {

using kontiki::is_valid_topic_name;
// The name with every '.' as '_': two topics with the same key would share their metric names, as in Kafka.
std::string collision_key(std::string_view name);

// The topic whose partitions are the coordinators of consumer groups: raft logs that keep members and
// committed offsets instead of messages. Made by the brokers when the first consumer group needs it; clients
// may look at it and move its replicas, nothing else.
inline constexpr std::string_view kGroupsTopic = "__consumer_offsets";
// Likewise of transactions.
inline constexpr std::string_view kTransactionsTopic = "__transaction_state";
// Under which name tools are told of the metadata's own group; there is no such topic.
inline constexpr std::string_view kMetadataTopic = "__cluster_metadata";
inline bool is_internal_topic(std::string_view name) {
  return name == kGroupsTopic || name == kTransactionsTopic;
}

}  // namespace kontiki::metadata
