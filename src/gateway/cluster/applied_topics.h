// AppliedTopics: the settings of topics, as shard 0 has them. It keeps each answer until the broker's metadata or settings change,
// so that a write wakes only the shard of its partition. Owned by Clients.
#pragma once

#include "gateway/cluster/imports.h"
#include "metadata/settings/topic_configs.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

namespace kontiki::gateway {

// A topic as this broker applies it, whatever the user may describe.
struct AppliedTopic {
  TopicId id = {};
  std::size_t partitions = 0;
  metadata::Configs configs = {};
  std::optional<metadata::TopicSettings> settings = {};  // none: the broker does not know the topic yet
  bool has_grown = false;                                // see metadata::Cluster
  std::uint32_t partitioner_changes = 0;
  std::uint32_t level = 0;  // the cluster's feature level

  bool is_described_by(const TopicRef& topic) const {
    return topic != nullptr && topic->topic_id == id && topic->partitions.size() == partitions;
  }
};

class AppliedTopics {
 public:
  explicit AppliedTopics(LocalBroker& broker) : broker_(broker) {}

  Task<AppliedTopic> find(std::string name);

 private:
  LocalBroker& broker_;
  std::uint64_t changes_ = 0;  // Invariant: each topic in known_ was read after so many changes
  std::map<std::string, AppliedTopic> known_;  // bounded by the cluster's topics
};

}  // namespace kontiki::gateway
