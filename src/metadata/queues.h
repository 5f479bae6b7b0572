// Which topics are queues, the settings that a queue gets by default, and those that it cannot obey. Pure functions
// for the proposer; an error is a sentence for the user.
#pragma once

#include "metadata/cluster.h"
#include "metadata/settings/group_configs.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::metadata {

// A new queue keeps its finished jobs for so long.
inline constexpr std::int64_t kFinishedOfQueuesMs = 60'000;

bool is_queue(const Configs& configs);
// Null if there is no such topic, or if it is not a queue.
const Topic* queue_named(const Cluster& cluster, std::string_view name);

// Adds the settings that every queue has, where `configs` lacks them.
void complete_queue(const std::string& name, Configs& configs);
// Likewise for a new topic of jobs or dead letters, which frees finished records soon.
void complete_new_queue_topic(Configs& configs);

// `configs` are the settings of the topic after a change that sets `set`.
std::optional<std::string> check_queue(const Configs& configs, const Configs& set, std::size_t partitions,
                                       const GroupDefaults& bounds);
// Nothing unless the group is a queue's, and the queue's rules would override this value.
std::optional<std::string> check_group_of_queue(const Cluster& cluster, const std::string& group,
                                                std::string_view setting, std::string_view value);

}  // namespace kontiki::metadata
