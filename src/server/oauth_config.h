// OauthConfig: the identity provider whose tokens a broker takes. A part of the ServerConfig.
#pragma once

#include "base/result.h"
#include "sasl/jwt.h"

#include <cstdint>
#include <string>

namespace kontiki::server {

struct OauthConfig {
  sasl::TokenRules rules;   // without an issuer, no token is taken
  std::string keys;         // a URL or a file; empty: the issuer's own description names the URL
  std::string authorities;  // of the provider's HTTPS; empty: those of the system
  std::int64_t refresh_ms = 3'600'000;

  bool is_on() const { return !rules.issuer.empty(); }
  bool has_key_file() const { return !keys.empty() && !keys.contains("://"); }
};

// The errors are those of ConfigResult.
Result<void, std::string> set_oauth_text(std::string& into, const std::string& value);
Result<void, std::string> set_oauth_audiences(OauthConfig& into, const std::string& value);
Result<void, std::string> set_oauth_keys(OauthConfig& into, const std::string& value);

struct ServerConfig;
// Checks the settings of tokens, certificates and rules against each other.
Result<void, std::string> check_access(const ServerConfig& config);

}  // namespace kontiki::server
