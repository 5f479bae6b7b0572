#include "server/oauth_config.h"

#include "cli/text_file.h"
#include "posix/web_request.h"
#include "server/key_types.h"

#include <fmt/format.h>

#include <sstream>

namespace kontiki::server {

ConfigResult set_oauth_text(std::string& into, const std::string& value) {
  if (value.empty()) return wrong("must not be empty");
  into = value;
  return {};
}

ConfigResult set_oauth_audiences(OauthConfig& into, const std::string& value) {
  into.rules.audiences.clear();
  std::istringstream list(value + ",");
  for (std::string one; std::getline(list >> std::ws, one, ',');) {
    one.erase(one.find_last_not_of(' ') + 1);
    if (one.empty()) return wrong(fmt::format("must be names with commas between them, not '{}'", value));
    into.rules.audiences.push_back(one);
  }
  return {};
}

ConfigResult set_oauth_keys(OauthConfig& into, const std::string& value) {
  constexpr std::string_view kFileScheme = "file://";  // as Kafka takes a file
  if (value.starts_with(kFileScheme)) return set_file(into.keys, value.substr(kFileScheme.size()));
  if (!value.contains("://")) return set_file(into.keys, value);
  into.keys = value;
  return posix::check_url(value);
}

ConfigResult check_access(const ServerConfig& config) {
  const OauthConfig& oauth = config.oauth;
  const bool names_by_certificate = config.access.certificate_user != broker::CertificateUser::kNone;
  for (const auto& [name, value] : config.given)
    if (name.starts_with("oauth-") && (!oauth.is_on() || oauth.rules.audiences.empty()))
      return wrong(fmt::format(
          "--{} needs both --oauth-issuer and --oauth-audience: without them, tokens for other services would be taken",
          name));
  if ((oauth.is_on() || names_by_certificate) && config.users_file.empty())
    return wrong(
        fmt::format("--{} needs --users FILE with an administrator, who makes the first access rules",
                    oauth.is_on() ? "oauth-issuer" : "tls-client-user"));
  if (oauth.is_on() && oauth.keys.empty())
    if (const auto checked = posix::check_url(oauth.rules.issuer); !checked)
      return wrong(fmt::format("without --oauth-keys, --oauth-issuer {}", checked.error()));
  if (!oauth.authorities.empty())
    if (const auto read = cli::read_text(oauth.authorities, "certificates"); !read)
      return wrong(fmt::format("--oauth-ca {}: {}", oauth.authorities, read.error()));
  if (names_by_certificate && config.client_tls.authorities.empty())
    return wrong("--tls-client-user needs --tls-client-ca FILE");
  if (config.access.allows_without_rule && !config.acls)
    return wrong("--allow.everyone.if.no.acl.found needs --acls true");
  return {};
}

}  // namespace kontiki::server
