// `kontiki group list | describe | delete` (reset-offsets: reset_offsets.h).
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/lag.h"

#include <boost/json/value.hpp>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace kontiki::commands {

using kafka_client::GroupPosition;

// "orders:0,1,2 bills:7"; "none".
std::string text_of(const std::map<std::string, std::vector<std::int32_t>>& partitions);
boost::json::object partitions_json(const std::map<std::string, std::vector<std::int32_t>>& partitions);

}  // namespace kontiki::commands
