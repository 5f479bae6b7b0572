// TokenSettings: the lines of a client file that say where the token for OAUTHBEARER comes from. A value.
#pragma once

#include "base/result.h"

#include <string>
#include <string_view>

namespace kontiki::toolkit {

struct TokenSettings {
  std::string file = {};  // if set, the others are not used
  std::string url = {};
  std::string client_id = {};
  std::string client_secret = {};
  std::string scope = {};
  std::string audience = {};     // Auth0 issues a JWT only for a named one
  std::string authorities = {};  // of the provider's HTTPS

  friend bool operator==(const TokenSettings&, const TokenSettings&) = default;
};

// Whether the key belongs to TokenSettings. librdkafka does not get it: Debian's build cannot ask a provider.
bool is_token_key(std::string_view key);
// An error follows the key in a sentence.
Result<void, std::string> set_token_key(TokenSettings& settings, std::string_view key,
                                        const std::string& value);

}  // namespace kontiki::toolkit
