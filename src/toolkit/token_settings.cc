#include "toolkit/token_settings.h"

#include "cli/text_file.h"
#include "posix/network/web_request.h"

#include <utility>

namespace kontiki::toolkit {
namespace {

constexpr std::string_view kTokenKeyPrefix = "sasl.oauthbearer.";
constexpr std::string_view kProviderAuthoritiesKey = "https.ca.location";

Result<void, std::string> set_token_path(std::string& into, const std::string& value) {
  auto path = cli::path_of(value);
  if (!path) return unexpected(path.error());
  into = std::move(*path);
  return {};
}

Result<void, std::string> set_token_endpoint(TokenSettings& settings, const std::string& value) {
  if (value.starts_with("file:"))
    return set_token_path(settings.file, value.substr(value.starts_with("file://") ? 7 : 5));
  settings.file.clear();
  settings.url = value;
  return posix::check_url(value);
}

}  // namespace

bool is_token_key(std::string_view key) {
  return key.starts_with(kTokenKeyPrefix) || key == kProviderAuthoritiesKey;
}

// The names are librdkafka's and Java's.
Result<void, std::string> set_token_key(TokenSettings& settings, std::string_view key,
                                        const std::string& value) {
  if (key == kProviderAuthoritiesKey) return set_token_path(settings.authorities, value);
  key.remove_prefix(kTokenKeyPrefix.size());
  if (key == "token.endpoint.url") return set_token_endpoint(settings, value);
  if (key == "client.id" || key == "client.credentials.client.id")
    settings.client_id = value;
  else if (key == "client.secret" || key == "client.credentials.client.secret")
    settings.client_secret = value;
  else if (key == "scope")
    settings.scope = value;
  else if (key == "audience")
    settings.audience = value;
  else if (key != "method" && key != "header.urlencode")
    return unexpected<std::string>(
        "is not supported here; the commands take sasl.oauthbearer.token.endpoint.url, .client.id, .client.secret, .scope and .audience");
  return {};
}

}  // namespace kontiki::toolkit
