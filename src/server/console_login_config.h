// ConsoleLoginConfig: the client by which people sign in to the console at an identity provider. A part of the OauthConfig.
#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::server {

struct ConsoleLoginConfig {
  std::string client;       // empty: the console takes passwords only
  std::string secret_file;  // empty: the client has no secret
  std::string url;          // as gateway::SignInOptions::console_url
  std::string issuer;       // empty: the only one
  std::string scopes = "openid profile email";
  std::int64_t session_ms = std::int64_t{8} * 3'600'000;

  bool is_on() const { return !client.empty(); }
};

// The errors are those of ConfigResult.
Result<void, std::string> set_console_url(ConsoleLoginConfig& into, const std::string& value);
Result<void, std::string> set_console_scopes(ConsoleLoginConfig& into, const std::string& value);

struct ServerConfig;
Result<void, std::string> check_console_login(const ServerConfig& config);

// It is empty if the client has none. An error does not quote the flag's value, which may be the secret itself.
Result<std::string, std::string> read_console_secret(const ConsoleLoginConfig& config);
// Whether a browser and libcurl read the same host from it, it has no fragment, and a header can carry it.
bool is_plain_url(std::string_view url);

}  // namespace kontiki::server
