// The request for a token to an identity provider (RFC 6749, client credentials), without its transport. Pure.
#pragma once

#include "base/result.h"

#include <string>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

struct ProviderLogin {
  std::string url = {};
  std::string client_id = {};
  std::string client_secret = {};
  std::string scope = {};
  std::string audience = {};
  std::string authorities_pem = {};  // of the provider's HTTPS
};

std::vector<std::pair<std::string, std::string>> token_form(const std::string& scope,
                                                            const std::string& audience);
// An error begins with "cannot get a token".
Result<std::string, std::string> token_in_answer(const std::string& url, long status,
                                                 const std::string& body);

}  // namespace kontiki::kafka_client
