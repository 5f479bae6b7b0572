// The topics to which delayed records and dead letters may go. Checked when a setting names one, and again before
// each move, since topics change. Pure functions; an error is a sentence for the user.
#pragma once

#include "base/result.h"
#include "metadata/cluster.h"
#include "metadata/settings/group_configs.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

Result<const Topic*, std::string> delivery_target(const Cluster& cluster, const std::string& name);
Result<const Topic*, std::string> dead_letter_target(const Cluster& cluster, const std::string& name);
// Whether the dead-letter topic is missing, and the broker creates it with the first dead letter.
bool is_made_on_demand(const Cluster& cluster, const std::string& name, const GroupDefaults& defaults);

struct MoveTarget {
  std::string topic;
  std::string_view records;  // such as "dead letters"
};
// The topics to which the settings of this topic send records.
std::vector<MoveTarget> move_targets_of(const std::string& topic, const Configs& configs);

// Nothing if the topic may get these settings, as far as other topics matter.
std::optional<std::string> check_queue_configs(const Cluster& cluster, const std::string& topic,
                                               const Configs& set);

}  // namespace kontiki::metadata
