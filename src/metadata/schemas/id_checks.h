// The settings by which a topic refuses records whose schema does not belong to its subject. Pure.
#pragma once

#include "metadata/settings/config_row.h"
#include "metadata/types.h"

#include <string_view>
#include <vector>

namespace kontiki::metadata {

std::vector<TopicConfig> schema_check_configs();
bool is_schema_check_config(std::string_view name);
bool checks_key_schemas(const Configs& configs);
bool checks_value_schemas(const Configs& configs);

}  // namespace kontiki::metadata
