// Tells Kafka's topic settings on which the brokers do not act. Pure.
#pragma once

#include <string_view>

namespace kontiki::metadata {

// Whether the setting has a row in inert_configs.h.
bool is_inert_topic_config(std::string_view name);

}  // namespace kontiki::metadata
