// SignInOptions: the identity provider at which people sign in to the console. A part of the gateway's Options.
#pragma once

#include "sasl/token.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace kontiki::gateway {

// The provider sends the browser back to this path below the console's address.
inline constexpr std::string_view kCallbackPath = "/api/session/callback";

struct SignInOptions {
  // It runs once, on any thread. An error is a clause for the login page and the logs, and holds no code, token or secret.
  using Done = std::function<void(Result<std::string, std::string>)>;
  struct Grant {
    std::string code;
    std::string verifier;  // of PKCE
  };

  // Invariant: it is an absolute URL of visible ASCII characters that ends with a slash, and has no query or fragment.
  std::string console_url = {};
  std::string issuer = {};
  std::string provider_name = {};  // for people
  std::string client = {};
  std::string scopes = {};
  std::int64_t session_ms = 0;

  // None of these blocks. The first gives the provider's authorization endpoint, and the second an unchecked ID token.
  std::function<void(Done)> find_login_page = {};
  std::function<void(Grant, Done)> redeem = {};
  std::function<Result<sasl::Token, sasl::TokenError>(const std::string& nonce, std::string_view token,
                                                      std::int64_t wall_ms)>
      check_id_token = {};

  // `path` begins with a slash.
  std::string url_of(std::string_view path) const { return console_url + std::string(path.substr(1)); }
  bool is_https() const { return console_url.starts_with("https:"); }
  std::string console_path() const {
    return console_url.substr(console_url.find('/', console_url.find("//") + 2));
  }
};

}  // namespace kontiki::gateway
