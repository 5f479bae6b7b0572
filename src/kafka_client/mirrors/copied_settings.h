// The settings that come along with a topic, into a backup or a copy. Pure.
#pragma once

#include "kafka_client/settings.h"

#include <vector>

namespace kontiki::kafka_client {

// The values that the topic has from its cluster, and that another cluster may not give it. If a setting that decides about
// deletions is missing or cannot be used, the result has a value that deletes nothing.
SettingValues inherited_values_of(const std::vector<Setting>& settings);
// The own and the inherited values, as a copy stores them.
SettingValues copied_settings(const std::vector<Setting>& settings);

}  // namespace kontiki::kafka_client
