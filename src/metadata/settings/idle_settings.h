// Settings that a cluster takes, but that have no effect, by themselves or beside the other settings. The commands warn
// of them. Pure functions.
#pragma once

#include "metadata/types.h"

#include <string>
#include <vector>

namespace kontiki::metadata {

// One sentence for each such setting in `set`. `all`: the settings after the change; a missing one has its default.
std::vector<std::string> idle_topic_settings(const Configs& all, const Configs& set);
std::vector<std::string> idle_group_settings(const Configs& all, const Configs& set);

// Only those that would have an effect in Kafka.
std::vector<std::string> ignored_kafka_settings(Configs set);
std::vector<std::string> ignored_group_settings(const Configs& set);

}  // namespace kontiki::metadata
