// HTTP requests to an identity provider, a schema registry or a bucket, by libcurl. A request blocks the calling thread for ten
// seconds at most. One to a bucket may go on while its bytes flow.
#pragma once

#include "base/result.h"

#include <cstddef>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::posix {

inline constexpr std::size_t kLargeAnswerBytesMax = 64u << 20;

// The caller's memory for a range. An answer with status 206 and just so many bytes goes there, and has no `body`.
struct RangeRoom {
  std::span<std::byte> bytes;
  std::size_t filled = 0;
};

struct WebRequest {
  std::string url = {};
  std::string authorities = {};                                // a PEM file; empty: those of the system
  std::vector<std::pair<std::string, std::string>> form = {};  // empty: GET
  std::string user = {};                                       // empty: no login
  std::string password = {};
  std::string bearer = {};           // a token in place of a user
  std::string authorities_pem = {};  // in place of the file
  bool is_for_registry = false;      // then it may use HTTP to any host, and the login is sent as it is
  // As "aws:amz:REGION:s3", for a bucket. The user and the password then sign the request, and it may use HTTP to any host.
  std::string signature = {};
  // For an agent on this machine or its link. It may use HTTP, and no proxy gets it.
  bool is_for_agent = false;
  std::string method = {};
  // Each is "Name: value".
  std::vector<std::string> headers = {};
  // Only the method PUT sends it.
  std::string_view body = {};
  RangeRoom* room = nullptr;
};

struct WebAnswer {
  long status = 0;
  std::string body = {};  // of 1 MiB at most, or 64 MiB from a registry or a bucket
  // This is the header x-amz-bucket-region, or empty.
  std::string bucket_region = {};
};

// Accepts HTTPS, and HTTP to the loopback. An error begins with "must".
Result<void, std::string> check_url(const std::string& url);
Result<void, std::string> check_registry_url(const std::string& url);
// Empty if the URL does not parse. An IPv6 address has its brackets.
std::string host_of_url(const std::string& url);
std::string form_encoded(const std::string& text);  // with %XX
// Obeys https_proxy and no_proxy, and follows no redirect. An error is a sentence that names the URL.
Result<WebAnswer, std::string> send_web_request(const WebRequest& request, std::stop_token stop = {});

// Keeps its connections from one request to the next. One thread uses it at a time.
class WebClient {
 public:
  WebClient();
  // As send_web_request().
  Result<WebAnswer, std::string> send(const WebRequest& request, std::stop_token stop = {});

 private:
  std::unique_ptr<void, void (*)(void*)> curl_;
};

}  // namespace kontiki::posix
