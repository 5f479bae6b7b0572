// BegunLogin: a login whose browser is at the identity provider. All of it is in a cookie, so any broker can finish it. A value.
//
// The state, the nonce and the verifier are hashes of the cookie. The addresses of a login show the first two, but nobody can
// make the cookie from them. So a code is of no use in another browser.
#pragma once

#include "http/message.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::gateway {

// Gives a fragment that is safe in a header. It is empty unless `asked` begins with "#/" and fits into a cookie.
std::string kept_page(std::string_view asked);

class BegunLogin {
 public:
  static constexpr std::int64_t kLifeMs = 600'000;

  static BegunLogin begin(std::string_view page, std::int64_t wall_ms);
  // Those of the request's cookies, the newest first.
  static std::vector<BegunLogin> all_in(const http::Request& request);

  std::string state() const;
  std::string nonce() const;
  std::string verifier() const;
  std::string challenge() const;  // by the method S256
  const std::string& page() const { return page_; }
  bool is_over(std::int64_t wall_ms) const { return began_ms_ <= wall_ms - kLifeMs; }

  // These are values of Set-Cookie.
  std::string cookie(bool is_https) const;
  std::string cookie_removal() const;

 private:
  static std::optional<BegunLogin> parse(std::string_view value);
  std::string derived(std::string_view purpose) const;

  std::string value_;  // of the cookie: TIME.SECRET.PAGE, with the page in base64url
  // Derived from it.
  std::int64_t began_ms_ = 0;
  std::string page_;  // Invariant: kept_page() leaves it as it is
};

}  // namespace kontiki::gateway
