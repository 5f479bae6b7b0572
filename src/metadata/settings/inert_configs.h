// The rows of Kafka's topic settings on which the brokers do not act. Constant.
#pragma once

#include "metadata/settings/config_row.h"

#include <string_view>
#include <vector>

namespace kontiki::metadata {

inline constexpr std::string_view kNotTiered =
    "tiering has only remote.storage.enable and local.retention.*, and cannot be turned off";

std::vector<TopicConfig> settings_without_effect();
std::vector<TopicConfig> settings_of_missing_features();

}  // namespace kontiki::metadata
