// Checks a JSON Web Token (RFC 7519) as RFC 8725 advises. Pure.
#pragma once

#include "sasl/key_set.h"
#include "sasl/token.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::sasl {

struct TokenRules {
  std::string issuer = {};
  std::vector<std::string> audiences = {};  // a token must name one of them
  // A name with dots may also be a path into objects.
  std::string user_claim = "sub";
  std::string groups_claim = "groups";
  std::int64_t skew_ms = 30'000;  // between the provider's clock and the broker's
  std::string audience_claim = "aud";
  std::string name_prefix = {};  // goes before the user and each group
  // If it is set, the token must be the ID token of the login that has sent this nonce. The audience is then the client.
  std::optional<std::string> nonce = {};
};

Result<Token, TokenError> check_jwt(std::string_view token, const KeySet& keys, const TokenRules& rules,
                                    std::int64_t wall_ms);

// Chooses the provider whose keys and rules apply. The signature is not checked. Empty if the token does not say.
std::string unchecked_issuer(std::string_view token);
// For a client that holds the token. The signature is not checked. None if the token does not say.
std::optional<std::int64_t> unchecked_expiry_ms(std::string_view token);

}  // namespace kontiki::sasl
