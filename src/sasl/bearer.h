// The one message of SASL's mechanism OAUTHBEARER (RFC 7628). Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace kontiki::sasl {

struct BearerMessage {
  std::string token = {};
  std::string user = {};  // for whom the client wants to act; usually empty
};

// None if it does not parse. Extensions are skipped.
std::optional<BearerMessage> parse_bearer_message(std::string_view message);
std::string bearer_message(std::string_view token);
// The token of "Bearer TOKEN", which is also the form of HTTP's Authorization header.
std::optional<std::string_view> bearer_token(std::string_view authorization);

}  // namespace kontiki::sasl
