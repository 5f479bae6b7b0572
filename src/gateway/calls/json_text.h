// JSON as the gateway sends it.
#pragma once

#include <boost/json/value.hpp>

#include <string>

namespace kontiki::gateway {

// Bytes that are not UTF-8 become U+FFFD.
std::string json_text(const boost::json::value& value);

}  // namespace kontiki::gateway
