#include "posix/network/web_request.h"

#include "base/check.h"
#include "base/slice.h"
#include "base/without_password.h"
#include "env/loopback.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <curl/curl.h>
#include <memory>
#include <unistd.h>
#include <utility>

namespace kontiki::posix {
namespace {

constexpr std::size_t kWebAnswerBytesMax = 1u << 20;
constexpr long kWebTimeoutMs = 10'000;
// A transfer of a bucket has stalled if it is slower than this for so long.
constexpr long kStallBytesPerSecond = 1024;
constexpr long kStallSeconds = 30;
constexpr long kStoreReadBytes = 256L << 10;
constexpr long kPartialContent = 206;

// Empty if the URL has no such part, or does not parse.
std::string url_part(const std::string& url, CURLUPart which) {
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  char* part = nullptr;
  if (parsed == nullptr || curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), 0) != CURLUE_OK ||
      curl_url_get(parsed.get(), which, &part, 0) != CURLUE_OK)
    return {};
  std::string text = part;
  curl_free(part);
  return text;
}

bool is_on_loopback(const std::string& url) {
  const std::string host = url_part(url, CURLUPART_HOST);
  return host == "[::1]" || env::is_loopback(host);
}

// The archive brings Debian's libcurl to systems that keep their authorities elsewhere.
std::string system_authorities() {
  for (const char* path :
       {"/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem"})
    if (::access(path, R_OK) == 0) return path;
  return {};
}

struct ArrivingBody {
  CURL* curl;
  std::string& text;
  RangeRoom* room;
};

template <std::size_t kBytesMax>
std::size_t keep_body(const char* bytes, std::size_t, std::size_t count, void* into) {
  auto& [curl, body, room] = *static_cast<ArrivingBody*>(into);
  curl_off_t announced = 0;
  long status = 0;
  if (curl_easy_getinfo(curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &announced) != CURLE_OK ||
      curl_easy_getinfo(curl, CURLINFO_RESPONSE_CODE, &status) != CURLE_OK)
    return 0;
  if (room != nullptr && status == kPartialContent && std::cmp_equal(announced, room->bytes.size())) {
    if (count > room->bytes.size() - room->filled) return 0;
    copy_bytes(as_bytes({bytes, count}), room->bytes.data() + room->filled);
    room->filled += count;
    return count;
  }
  if (body.size() + count > kBytesMax) return 0;
  // A text that grows is copied again and again.
  if (body.empty() && announced > 0) body.reserve(std::min(static_cast<std::size_t>(announced), kBytesMax));
  body.append(bytes, count);
  return count;
}

int is_stop_requested(void* stop, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<std::stop_token*>(stop)->stop_requested() ? 1 : 0;
}

CURL* open_curl() {
  static const CURLcode kStarted = curl_global_init(CURL_GLOBAL_DEFAULT);
  CURL* curl = curl_easy_init();
  CHECK(kStarted == CURLE_OK && curl != nullptr, "libcurl starts");
  return curl;
}

using HeaderList = std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)>;
HeaderList header_list(const std::vector<std::string>& headers) {
  curl_slist* list = nullptr;
  for (const std::string& header : headers) {
    list = curl_slist_append(list, header.c_str());
    CHECK(list != nullptr, "libcurl has memory");
  }
  return {list, &curl_slist_free_all};
}

}  // namespace

std::string host_of_url(const std::string& url) {
  return url_part(url, CURLUPART_HOST);
}

Result<void, std::string> check_url(const std::string& url) {
  const std::string scheme = url_part(url, CURLUPART_SCHEME);
  if (!url_part(url, CURLUPART_USER).empty())
    return unexpected<std::string>("must not hold a user or a password");
  if (scheme == "https" || (scheme == "http" && is_on_loopback(url))) return {};
  return unexpected(fmt::format("must be an https:// URL, or an http:// URL of localhost, not '{}'",
                                without_password(url)));
}

std::string form_encoded(const std::string& text) {
  char* escaped = curl_easy_escape(nullptr, text.data(), static_cast<int>(text.size()));
  CHECK(escaped != nullptr, "libcurl has memory");
  std::string encoded = escaped;
  curl_free(escaped);
  return encoded;
}

Result<void, std::string> check_registry_url(const std::string& url) {
  const std::string scheme = url_part(url, CURLUPART_SCHEME);
  if (!url_part(url, CURLUPART_USER).empty())
    return unexpected<std::string>("must not hold a user or a password; use --from-login");
  if (scheme == "https" || scheme == "http") return {};
  return unexpected(fmt::format("must be an http:// or https:// URL, not '{}'", without_password(url)));
}

Result<WebAnswer, std::string> send_web_request(const WebRequest& request, std::stop_token stop) {
  return WebClient().send(request, std::move(stop));
}

WebClient::WebClient() : curl_(open_curl(), &curl_easy_cleanup) {}

Result<WebAnswer, std::string> WebClient::send(const WebRequest& request, std::stop_token stop) {
  const bool is_signed = !request.signature.empty();
  const bool is_for_store = request.is_for_registry || is_signed;
  if (const auto checked =
          is_for_store || request.is_for_agent ? check_registry_url(request.url) : check_url(request.url);
      !checked)
    return unexpected("the address " + checked.error());
  CURLcode code = CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl_easy_setopt(curl_.get(), option, value);
  };
  WebAnswer answer;
  std::array<char, CURL_ERROR_SIZE> error{};
  set(CURLOPT_URL, request.url.c_str());
  set(CURLOPT_USERAGENT, "kontiki");
  set(CURLOPT_NOSIGNAL, 1L);
  set(is_signed ? CURLOPT_CONNECTTIMEOUT_MS : CURLOPT_TIMEOUT_MS, kWebTimeoutMs);
  if (is_signed) {
    set(CURLOPT_BUFFERSIZE, kStoreReadBytes);
    set(CURLOPT_LOW_SPEED_LIMIT, kStallBytesPerSecond);
    set(CURLOPT_LOW_SPEED_TIME, kStallSeconds);
    set(CURLOPT_AWS_SIGV4, request.signature.c_str());
  }
  const HeaderList headers = header_list(request.headers);
  if (headers) set(CURLOPT_HTTPHEADER, headers.get());
  if (!request.method.empty()) set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  if (request.method == "PUT") {
    set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    set(CURLOPT_POSTFIELDS, request.body.empty() ? "" : &request.body.front());
  }
  set(CURLOPT_ERRORBUFFER, error.data());
  set(CURLOPT_WRITEFUNCTION,
      is_for_store ? &keep_body<kLargeAnswerBytesMax> : &keep_body<kWebAnswerBytesMax>);
  if (request.room != nullptr) request.room->filled = 0;
  ArrivingBody arriving{curl_.get(), answer.body, request.room};
  set(CURLOPT_WRITEDATA, &arriving);
  set(CURLOPT_NOPROGRESS, 0L);
  set(CURLOPT_XFERINFOFUNCTION, &is_stop_requested);
  set(CURLOPT_XFERINFODATA, &stop);
  if (request.is_for_agent || is_on_loopback(request.url)) set(CURLOPT_PROXY, "");
  const std::string authorities = request.authorities.empty() ? system_authorities() : request.authorities;
  if (!authorities.empty()) {
    set(CURLOPT_CAINFO, authorities.c_str());
    set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  }
  std::string pem = request.authorities_pem;
  curl_blob blob{pem.data(), pem.size(), CURL_BLOB_NOCOPY};
  if (!pem.empty()) set(CURLOPT_CAINFO_BLOB, &blob);
  std::string form;
  for (const auto& [name, value] : request.form)
    form += fmt::format("{}{}={}", form.empty() ? "" : "&", name, form_encoded(value));
  if (!form.empty()) set(CURLOPT_POSTFIELDS, form.c_str());
  if (!request.bearer.empty()) {
    set(CURLOPT_HTTPAUTH, CURLAUTH_BEARER);
    set(CURLOPT_XOAUTH2_BEARER, request.bearer.c_str());
  }
  if (!request.user.empty()) {  // for a provider, encoded as RFC 6749, 2.3.1 says
    set(CURLOPT_USERNAME, (is_for_store ? request.user : form_encoded(request.user)).c_str());
    set(CURLOPT_PASSWORD, (is_for_store ? request.password : form_encoded(request.password)).c_str());
  }
  if (code == CURLE_OK) code = curl_easy_perform(curl_.get());
  if (code == CURLE_OK) code = curl_easy_getinfo(curl_.get(), CURLINFO_RESPONSE_CODE, &answer.status);
  if (curl_header* region = nullptr;
      is_signed && code == CURLE_OK &&
      curl_easy_header(curl_.get(), "x-amz-bucket-region", 0, CURLH_HEADER, -1, &region) == CURLHE_OK)
    answer.bucket_region = region->value;
  // The options point to local variables.
  curl_easy_reset(curl_.get());
  if (code == CURLE_OK) return answer;
  if (code == CURLE_WRITE_ERROR)
    return unexpected(fmt::format("{} answers with more than {} MiB", request.url,
                                  (is_for_store ? kLargeAnswerBytesMax : kWebAnswerBytesMax) >> 20));
  return unexpected(fmt::format("{} cannot be {}: {}", request.url,
                                request.method.empty() ? "read" : "reached",
                                error[0] != '\0' ? error.data() : curl_easy_strerror(code)));
}

}  // namespace kontiki::posix
