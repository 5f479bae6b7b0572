// The encodings that tokens and key sets share: base64url and JSON objects (RFC 7515). Pure.
#pragma once

#include <boost/json/object.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace kontiki::sasl {

// None unless the text is the one spelling of some bytes, without padding.
std::optional<std::string> from_base64url(std::string_view text);
std::string to_base64url(std::string_view bytes);

// None for any other text.
std::optional<boost::json::object> parse_object(std::string_view text);
// Empty if the field is missing or no string.
std::string_view text_in(const boost::json::object& object, std::string_view field);

}  // namespace kontiki::sasl
