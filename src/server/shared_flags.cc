#include "server/shared_flags.h"

#include "broker/cluster/health/shared_settings.h"
#include "bucket/bucket.h"
#include "cli/units.h"

#include <string>
#include <string_view>

namespace kontiki::server {
namespace {

std::string shared_switch_text(bool is_on) {
  return is_on ? "true" : "false";
}

// A bucket's address is the same with and without a slash at its end.
std::string shared_place_text(std::string place) {
  while (place.size() > 1 && place.ends_with('/')) place.pop_back();
  return place.empty() ? std::string(broker::kSharedNone) : place;
}

// The variables may name the server, too. The URL has no login, and its path stays out since a proxy may have a token there.
// A bucket that cannot be opened has a finding of its own.
void add_shared_endpoint(const ServerConfig& config, NamedValues& into) {
  const auto address =
      bucket::Address::parse(config.tier_bucket.empty() ? config.backups.place : config.tier_bucket);
  if (!address) return;
  const auto opened = bucket::Bucket::open(*address, config.backups.access);
  if (!opened) return;
  const std::string& url = opened->url();
  into.emplace(broker::kSharedEndpoint, url.substr(0, url.find('/', url.find("//") + 2)));
}

// One broker may begin a login, and another may finish it and name its user.
void add_shared_console_login(const OauthConfig& oauth, NamedValues& into) {
  const auto or_none = [](const std::string& text) {
    return text.empty() ? std::string(broker::kSharedNone) : text;
  };
  const ConsoleLoginConfig& console = oauth.console;
  into.emplace("oauth-console-client", or_none(console.client));
  if (!console.is_on()) return;
  into.emplace("oauth-console-secret", or_none(console.secret_file.empty() ? "" : "set"));
  into.emplace("oauth-console-url", console.url);
  into.emplace("oauth-console-scopes", console.scopes);
  into.emplace("oauth-console-session", cli::duration_text(console.session_ms));
  const auto provider = console_provider_of(oauth);
  if (!provider) return;
  into.emplace("oauth-console-issuer", provider->rules.issuer);
  into.emplace("oauth-user-claim", provider->rules.user_claim);
  into.emplace("oauth-groups-claim", provider->rules.groups_claim);
  into.emplace("oauth-name-prefix", or_none(provider->rules.name_prefix));
}

}  // namespace

NamedValues shared_flags_of(const ServerConfig& config) {
  NamedValues flags{
      {"acls", config.access.prepares_acls ? std::string("prepare") : shared_switch_text(config.acls)},
      {"allow.everyone.if.no.acl.found", shared_switch_text(config.access.allows_without_rule)},
      {"users", config.users_file.empty() ? std::string(broker::kSharedNone) : "set"},
      {"bucket", shared_place_text(config.tier_bucket)},
      {std::string(broker::kSharedBackupPlace), shared_place_text(config.backups.place)},
      {"errors.deadletterqueue.topic.name.prefix", config.group_defaults.dead_letter_prefix},
      {"group.max.size", std::to_string(config.groups.group_size_max)},
      {"group.min.session.timeout.ms", std::to_string(config.groups.session_timeout_min_ms)},
      {"group.max.session.timeout.ms", std::to_string(config.groups.session_timeout_max_ms)},
      {"offsets.retention.minutes", cli::duration_text(config.groups.offsets_retention_ms)},
      {"producer.id.expiration.ms", std::to_string(config.limits.producer_id_expiration_ms)}};
  add_shared_endpoint(config, flags);
  add_shared_console_login(config.oauth, flags);
  if (config.backups.place.empty()) return flags;
  flags.emplace("backup-every", cli::duration_text(config.backups.every_ms));
  flags.emplace(broker::kSharedBackupKeep, std::to_string(config.backups.keep));
  flags.emplace("backup-tiered", shared_switch_text(config.backups.saves_tiered));
  return flags;
}

}  // namespace kontiki::server
