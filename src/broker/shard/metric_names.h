// The names of the numbers in Metrics, for code that shows them and knows nothing of the Kafka protocol.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace kontiki::broker {

std::string api_name(std::int16_t api_key);       // "Produce"; the number where there is no name
std::string error_name(std::int16_t error_code);  // "NOT_LEADER_OR_FOLLOWER"; likewise
std::string quota_name(std::size_t kind);         // "producer_byte_rate"

}  // namespace kontiki::broker
