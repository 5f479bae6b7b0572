// The topic setting key.partitioner. A new value moves keys, so only a request that names one changes it. A topic that
// stores none has kPerWriter. Pure.
#pragma once

#include "metadata/types.h"

#include <string>
#include <string_view>

namespace kontiki::metadata {

inline constexpr std::string_view kKeyPartitioner = "key.partitioner";
inline constexpr std::string_view kPartitionerOfNewTopics = "murmur2";
inline constexpr std::string_view kPerWriter = "per-writer";  // of topics that are older than the setting

// The list of those values that an ordered queue still allows: see queue_partitioners.h.
inline constexpr std::string_view kQueuePartitioners = "queue.partitioners";
inline constexpr std::string_view kAllPartitioners = "murmur2,crc32,fnv1a";
inline constexpr std::string_view kAnyPartitioner = "any";  // the producers keep each key in one partition

inline std::string_view key_partitioner_of(const Configs& configs) {
  const auto stored = configs.find(std::string(kKeyPartitioner));
  return stored == configs.end() ? kPerWriter : std::string_view(stored->second);
}

// A topic can have these two values although nobody chose them. Brokers report them as defaults, because tools copy all
// other settings to Kafka, which does not know this one.
inline bool is_default_partitioner(std::string_view value) {
  return value == kPartitionerOfNewTopics || value == kPerWriter;
}

}  // namespace kontiki::metadata
