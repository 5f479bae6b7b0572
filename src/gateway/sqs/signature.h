// Signature: Amazon's Signature Version 4 of a request, from its Authorization header or from its query. Pure.
#pragma once

#include "gateway/sqs/form.h"
#include "http/message.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::gateway::sqs {

struct Signature {
  std::string key_id = {};
  std::string region = {};   // any is taken
  std::string service = {};  // "sqs" or "sts"
  std::string time = {};     // as "20260131T235959Z"
  std::string headers = {};  // their names, with ';' between them
  std::string value = {};
  std::int64_t time_s = 0;
  std::int64_t valid_s = 0;  // from `time_s` on
};

Outcome<Signature> read_signature(const http::Request& request, const Form& query);
// A client's clock may be off by 15 minutes.
Outcome<> check_time(const Signature& signature, std::int64_t now_ms);
// The addresses that the client may have used, the most likely first. `base_url` is that of Call::base_url(). Proxies often
// leave the port out of X-Forwarded-Host, or fill that header with a name of their own.
std::vector<std::string> possible_base_urls(const http::Request& request, std::string_view base_url);
// The value that the holder of `secret` gives the request. A client signs the host and the path of the `base_url` by which
// it reaches a proxy.
std::string sign(const Signature& signature, std::string_view secret, const http::Request& request,
                 std::string_view base_url, const Form& query, std::string_view body);

}  // namespace kontiki::gateway::sqs
