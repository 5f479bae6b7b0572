// Cluster: the events that a topic remembers. They are changes of its partitioner, and a forced promotion.
#include "metadata/cluster.h"
#include "metadata/fields.h"
#include "metadata/queues.h"
#include "metadata/replay_levels.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/topic_configs.h"

#include <algorithm>

namespace kontiki::metadata {

void Cluster::note_partitioner(Topic& topic, const Configs& next) const {
  // An ordered queue narrows its list only to partitioners that leave its keys in their places.
  const bool learns =
      topic_config_value(next, kQueuePartitioners) != topic_config_value(topic.configs, kQueuePartitioners);
  const bool routes_tokens = level_ >= (is_queue(topic.configs) ? kLevelOfGrownQueues : kLevelOfEvents);
  if (!learns && routes_tokens && topic.partitions.size() > 1 &&
      key_partitioner_of(next) != key_partitioner_of(topic.configs))
    ++topic.partitioner_changes;
}

bool Cluster::has_topic_history() const {
  return std::ranges::any_of(topics_, [](const auto& one) {
    return one.second.partitioner_changes > 0 || (one.second.copy && one.second.copy->is_forced);
  });
}

void Cluster::write_topic_history(ByteWriter& out) const {
  FieldWriter writer(out, MetadataFields{});
  for (const auto& [name, one] : topics_) {
    writer(one.partitioner_changes);
    if (one.copy) writer(one.copy->is_forced);
  }
}

bool Cluster::read_topic_history(ByteReader& in) {
  FieldReader reader(in, MetadataFields{});
  for (auto& [name, one] : topics_) {
    reader(one.partitioner_changes);
    if (one.copy) reader(one.copy->is_forced);
  }
  return in.ok();
}

}  // namespace kontiki::metadata
