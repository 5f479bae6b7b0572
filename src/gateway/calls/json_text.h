// JSON as the gateway sends it.
#pragma once

#include <boost/json/value.hpp>

#include <string>
#include <string_view>

namespace kontiki::gateway {

// Bytes that are not UTF-8 become U+FFFD.
std::string json_text(const boost::json::value& value);
// Writes what Boost.JSON would. A job's value is usually JSON itself, and Boost is slow at its many quotes.
void append_json_string(std::string& text, std::string_view utf8);

}  // namespace kontiki::gateway
