// The rows of the table of topic settings that are for share groups and queues.
#pragma once

#include "metadata/topic_configs.h"

#include <optional>
#include <span>

namespace kontiki::metadata {

// For share groups and delays on any topic.
std::span<const TopicConfig> settings_of_queues();
// Only brokers of kLevelOfQueues act on them.
std::span<const TopicConfig> queue_rule_configs();
// None if the topic is not a queue. A value that this program cannot read counts as the default.
std::optional<QueueRules> queue_rules(const Configs& configs);

}  // namespace kontiki::metadata
