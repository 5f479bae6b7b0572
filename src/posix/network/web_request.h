// One HTTP request to an identity provider or a schema registry, by libcurl. It blocks the calling thread for ten seconds at most.
#pragma once

#include "base/result.h"

#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::posix {

struct WebRequest {
  std::string url = {};
  std::string authorities = {};                                // a PEM file; empty: those of the system
  std::vector<std::pair<std::string, std::string>> form = {};  // empty: GET
  std::string user = {};                                       // empty: no login
  std::string password = {};
  std::string bearer = {};           // a token in place of a user
  std::string authorities_pem = {};  // in place of the file
  bool is_for_registry = false;      // then it may use HTTP to any host, and the login is sent as it is
};

struct WebAnswer {
  long status = 0;
  std::string body = {};  // of 1 MiB at most, or 64 MiB from a registry
};

// Accepts HTTPS, and HTTP to the loopback. An error begins with "must".
Result<void, std::string> check_url(const std::string& url);
Result<void, std::string> check_registry_url(const std::string& url);
std::string form_encoded(const std::string& text);  // with %XX
// Obeys https_proxy and no_proxy, and follows no redirect. An error is a sentence that names the URL.
Result<WebAnswer, std::string> send_web_request(const WebRequest& request, std::stop_token stop = {});

}  // namespace kontiki::posix
