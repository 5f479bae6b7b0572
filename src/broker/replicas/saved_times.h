// A restore of a topic with LogAppendTime keeps the saved times. Pure. See docs/design/backup.md.
#pragma once

#include "metadata/cluster.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/topic_configs.h"

#include <string>

namespace kontiki::broker {

// Each batch then gets its own newest time as the time of its append, and a request may have many batches of a partition.
inline bool keeps_saved_append_times(const metadata::Cluster& cluster, const std::string& name) {
  const metadata::Topic* topic = cluster.topic(name);
  return topic != nullptr &&
         metadata::topic_config_value(topic->configs, metadata::kQueueRestoring) == "true";
}

}  // namespace kontiki::broker
