// The topics to which delayed records and dead letters may go. Checked when a setting names one, and again before
// each move, since topics change. Pure functions; an error is a sentence for the user.
#pragma once

#include "base/result.h"
#include "metadata/cluster.h"
#include "metadata/group_configs.h"

#include <optional>
#include <string>

namespace kontiki::metadata {

Result<const Topic*, std::string> delivery_target(const Cluster& cluster, const std::string& name);
Result<const Topic*, std::string> dead_letter_target(const Cluster& cluster, const std::string& name);
// Whether the dead-letter topic is missing, and the broker creates it with the first dead letter.
bool is_made_on_demand(const Cluster& cluster, const std::string& name, const GroupDefaults& defaults);

// Nothing if the topic may get these settings, as far as the feature level and other topics matter.
std::optional<std::string> check_queue_configs(const Cluster& cluster, const std::string& topic,
                                               const Configs& set);

}  // namespace kontiki::metadata
