// Growth: a cluster that was founded by one or two brokers gives its topics that many replicas by default. Once it has three
// brokers, such partitions get three. Pure functions. See docs/design/repair.md.
#pragma once

#include "metadata/cluster.h"

#include <cstddef>

namespace kontiki::metadata {

inline constexpr std::size_t kSafeReplicas = 3;

// The topics whose default is three replicas. A setting of the brokers may choose fewer.
struct GrowthRule {
  bool has_topics = false;
  bool has_internal_topics = false;
};

// The cluster was founded by fewer than three brokers, and now has three that are neither drained nor gone.
bool has_outgrown_founders(const Cluster& cluster);
// The partition is to have only the default number of replicas of a small cluster, and nobody chose that.
// It does not check has_outgrown_founders().
bool lacks_replicas(const Cluster& cluster, const Topic& topic, const PartitionInfo& info, GrowthRule rule);
// The metadata's leader is adding replicas to the partition.
bool is_growing(const PartitionInfo& info);
// A client's choice of this number has to be noted in the topic, or the cluster would raise it.
bool needs_note_of_choice(const Cluster& cluster, std::size_t replicas);

}  // namespace kontiki::metadata
