// The broker's log.cleanup.policy, and which topics follow the broker's defaults. Pure functions.
#pragma once

#include "broker/shard/options.h"
#include "metadata/types.h"

#include <string_view>

namespace kontiki::broker {

std::string_view cleanup_policy_text(CleanupPolicy policy);
// `list` is a valid and tidy value of cleanup.policy.
CleanupPolicy cleanup_policy_named(std::string_view list);

// Whether a topic with these settings takes the broker's default of the topic setting `name`, or else the built-in one.
// Compaction would remove unfinished jobs, dead letters, results and waiting records. Results also need their timestamps.
bool follows_broker_default(const metadata::Configs& configs, std::string_view name);

// The cleanup.policy that a topic with these settings has if it sets none.
std::string_view inherited_cleanup_policy(const metadata::Configs& configs, CleanupPolicy of_broker);
// The topic's own policy, or the inherited one.
std::string_view cleanup_policy_of(const metadata::Configs& configs, CleanupPolicy of_broker);

}  // namespace kontiki::broker
