#include "server/oauth_config.h"

#include "cli/text_file.h"
#include "posix/network/web_request.h"
#include "server/key_types.h"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <string_view>
#include <utility>

namespace kontiki::server {
namespace {

std::vector<std::string> oauth_items(const std::string& value) {
  std::vector<std::string> items;
  std::istringstream list(value + ",");
  for (std::string one; std::getline(list >> std::ws, one, ',');)
    items.push_back(one.substr(0, one.find_last_not_of(' ') + 1));
  return items;
}

// Leaves the item of one issuer in each list.
ConfigResult choose_items(OauthConfig& provider, std::size_t number, std::size_t issuers) {
  struct List {
    std::string_view flag;
    std::string& value;
    std::string_view of_empty_item = {};
    bool may_be_shared = true;
  };
  // One provider must not get the token of another, or sign for another, because an item is missing.
  const List lists[] = {{"oauth-keys", provider.keys, {}, false},
                        {"oauth-keys-token", provider.keys_token, {}, false},
                        {"oauth-ca", provider.authorities},
                        {"oauth-audience-claim", provider.rules.audience_claim, "aud"},
                        {"oauth-user-claim", provider.rules.user_claim, "sub"},
                        {"oauth-groups-claim", provider.rules.groups_claim, "groups"},
                        {"oauth-name-prefix", provider.rules.name_prefix}};
  for (const List& list : lists) {
    const std::vector<std::string> items = oauth_items(list.value);
    if (list.value.empty() || (items.size() == 1 && list.may_be_shared)) continue;
    if (items.size() != issuers)
      return wrong(
          fmt::format("--{} must have {} items with commas between them, one for each of --oauth-issuer, "
                      "not {}; an empty item stands for the default",
                      list.flag, issuers, items.size()));
    list.value = items[number].empty() ? std::string(list.of_empty_item) : items[number];
  }
  return {};
}

// Checks the addresses, and completes the paths of files.
ConfigResult find_sources(OauthConfig& provider) {
  constexpr std::string_view kFileScheme = "file://";  // as Kafka takes a file
  if (provider.keys.empty())
    if (const auto checked = posix::check_url(provider.rules.issuer); !checked)
      return wrong(fmt::format("without --oauth-keys, --oauth-issuer {}", checked.error()));
  if (const std::string keys = provider.keys; !keys.empty()) {
    const ConfigResult set = keys.starts_with(kFileScheme)
                                 ? set_file(provider.keys, keys.substr(kFileScheme.size()))
                             : provider.has_key_file() ? set_file(provider.keys, keys)
                                                       : posix::check_url(keys);
    if (!set) return wrong("--oauth-keys " + set.error());
  }
  for (const auto& [flag, file] :
       {std::pair("oauth-ca", &provider.authorities), std::pair("oauth-keys-token", &provider.keys_token)}) {
    if (file->empty()) continue;
    if (const auto set = set_file(*file, std::string(*file)); !set)
      return wrong(fmt::format("--{} {}", flag, set.error()));
    if (const auto read = cli::read_text(*file, file == &provider.authorities ? "certificates" : "the token");
        !read)
      return wrong(fmt::format("--{} {}: {}", flag, *file, read.error()));
  }
  return {};
}

}  // namespace

ConfigResult set_oauth_text(std::string& into, const std::string& value) {
  if (value.empty()) return wrong("must not be empty");
  into = value;
  return {};
}

ConfigResult set_oauth_audiences(OauthConfig& into, const std::string& value) {
  into.rules.audiences = oauth_items(value);
  if (std::ranges::count(into.rules.audiences, "") > 0)
    return wrong(fmt::format("must be names with commas between them, not '{}'", value));
  return {};
}

Result<std::vector<OauthConfig>, std::string> providers_of(const OauthConfig& given) {
  std::vector<OauthConfig> providers;
  if (!given.is_on()) return providers;
  const std::vector<std::string> issuers = oauth_items(given.rules.issuer);
  for (std::size_t number = 0; number < issuers.size(); ++number) {
    if (issuers[number].empty() || std::ranges::count(issuers, issuers[number]) > 1)
      return unexpected(fmt::format(
          "--oauth-issuer must be different names with commas between them, not '{}'", given.rules.issuer));
    OauthConfig& provider = providers.emplace_back(given);
    provider.rules.issuer = issuers[number];
    if (issuers.size() > 1)
      if (auto chosen = choose_items(provider, number, issuers.size()); !chosen)
        return unexpected(chosen.error());
    if (auto found = find_sources(provider); !found) return unexpected(found.error());
  }
  return providers;
}

Result<OauthConfig, std::string> console_provider_of(const OauthConfig& given) {
  const auto providers = providers_of(given);
  if (!providers) return unexpected(providers.error());
  const std::string& named = given.console.issuer;
  if (named.empty() && providers->size() > 1)
    return unexpected<std::string>(
        "with several issuers, --oauth-console-issuer must name the one at which people sign in");
  const auto found = std::ranges::find_if(
      *providers, [&](const OauthConfig& one) { return named.empty() || one.rules.issuer == named; });
  if (found == providers->end())
    return unexpected(fmt::format("--oauth-console-issuer must be one of --oauth-issuer, not '{}'", named));
  if (const auto checked = posix::check_url(found->rules.issuer); !checked)
    return unexpected(fmt::format("with --oauth-console-client, --oauth-issuer {}", checked.error()));
  return *found;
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
  if (const auto providers = providers_of(oauth); !providers) return wrong(providers.error());
  if (names_by_certificate && config.client_tls.authorities.empty())
    return wrong("--tls-client-user needs --tls-client-ca FILE");
  if (config.access.allows_without_rule && !config.acls)
    return wrong("--allow.everyone.if.no.acl.found needs --acls true");
  return check_console_login(config);
}

}  // namespace kontiki::server
