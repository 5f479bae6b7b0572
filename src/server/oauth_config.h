// OauthConfig: the identity providers whose tokens a broker takes. A part of the ServerConfig.
#pragma once

#include "base/result.h"
#include "sasl/jwt.h"
#include "server/console_login_config.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::server {

// As the operator gave it, a text may be a list with an item for each issuer. providers_of() splits the lists.
struct OauthConfig {
  sasl::TokenRules rules;   // without an issuer, no token is taken
  std::string keys;         // a URL or a file; empty: the issuer's own description names the URL
  std::string authorities;  // of the provider's HTTPS; empty: those of the system
  std::string keys_token;   // a file with the bearer token for the fetch of the keys; empty: none
  std::int64_t refresh_ms = 3'600'000;
  ConsoleLoginConfig console;

  bool is_on() const { return !rules.issuer.empty(); }
  bool has_key_file() const { return !keys.empty() && !keys.contains("://"); }
};

// The errors are those of ConfigResult.
Result<void, std::string> set_oauth_text(std::string& into, const std::string& value);
Result<void, std::string> set_oauth_audiences(OauthConfig& into, const std::string& value);
// One for each issuer; none if no token is taken.
Result<std::vector<OauthConfig>, std::string> providers_of(const OauthConfig& given);
// The one of them at which people sign in to the console.
Result<OauthConfig, std::string> console_provider_of(const OauthConfig& given);

struct ServerConfig;
// Checks the settings of tokens, certificates and rules against each other.
Result<void, std::string> check_access(const ServerConfig& config);

}  // namespace kontiki::server
