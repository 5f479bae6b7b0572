#include "server/server_config.h"

#include "bucket/bucket.h"
#include "cli/text_file.h"
#include "env/loopback.h"
#include "posix/machine_share.h"
#include "server/key_names.h"
#include "server/key_types.h"
#include "server/variables.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <filesystem>
#include <set>

namespace kontiki::server {
namespace {

// Clients of the main address need a login or a certificate, and a broker needs neither.
bool has_unguarded_peer(const ServerConfig& config) {
  const bool asks_clients = !config.users_file.empty() || !config.client_tls.authorities.empty();
  return asks_clients && !config.is_alone && config.peer_tls.certificate.empty();
}

// The certificates of a PEM file, in base64. The start reports a file that cannot be read.
std::set<std::string> certificates_in(const std::string& path) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  std::set<std::string> found;
  const std::string text = cli::read_text(path, "certificates").value_or("");
  for (std::size_t at = text.find(kBegin); at != text.npos; at = text.find(kBegin, at)) {
    at += kBegin.size();
    std::string body = text.substr(at, text.find('-', at) - at);
    std::erase_if(body, [](unsigned char c) { return std::isspace(c) != 0; });
    found.insert(std::move(body));
  }
  return found;
}

bool has_authority_for_clients_and_peers(const ServerConfig& config) {
  if (config.client_tls.authorities.empty() || config.peer_tls.authorities.empty()) return false;
  const std::set<std::string> of_peers = certificates_in(config.peer_tls.authorities);
  return std::ranges::any_of(certificates_in(config.client_tls.authorities),
                             [&](const std::string& one) { return of_peers.contains(one); });
}

// Empty items of --oauth-name-prefix are the way to say that issuers have the same users.
bool merges_users_of_issuers(const OauthConfig& oauth) {
  const auto providers = providers_of(oauth);
  if (!providers || providers->size() < 2) return false;
  std::set<std::string> prefixes;
  return oauth.rules.name_prefix.empty() || std::ranges::any_of(*providers, [&](const OauthConfig& one) {
           return !one.rules.name_prefix.empty() && !prefixes.insert(one.rules.name_prefix).second;
         });
}

// Refuses the settings with which somebody could get around the logins.
ConfigResult check_ways_around_logins(const ServerConfig& config) {
  if (has_unguarded_peer(config) && !config.peer_open && !config.only_external_log_in &&
      !env::is_loopback(config.peer.host))
    return wrong(fmt::format(
        "--peer {} has no TLS, so anybody who reaches it could read and change all data without a login; give "
        "--peer-tls-certificate, --peer-tls-key and --peer-tls-ca, or --peer-open true if only brokers can reach it",
        config.peer.text()));
  if (!config.users_file.empty() && has_authority_for_clients_and_peers(config))
    return wrong(
        "--peer-tls-ca and --tls-client-ca have a CA in common, so its clients could act as brokers without a "
        "login; sign the brokers with a CA of their own");
  if (merges_users_of_issuers(config.oauth))
    return wrong(
        "several issuers need --oauth-name-prefix, because equal names in their tokens would be one user; give "
        "each its own prefix, such as a/,b/, or only the commas if they have the same users");
  return {};
}

// An empty variable for such a setting is mostly one that a compose file has failed to fill.
bool turns_protection_on(std::string_view key) {
  return key == "users" || key == "acls" || key == "oauth-issuer" || key == "tls-certificate" ||
         key == "tls-key" || key == "tls-client-ca" || key == "peer-tls-certificate" ||
         key == "peer-tls-key" || key == "peer-tls-ca";
}

ConfigResult check_backups(const ServerConfig& config) {
  const std::string& place = config.backups.place;
  if (place.empty() && (config.given.contains("backup-every") || config.given.contains("backup-keep")))
    return wrong("--backup-every and --backup-keep need --backup-to FOLDER, or --backup-to s3://NAME/PREFIX");
  if (place.empty() && config.given.contains("backup-tiered"))
    return wrong("--backup-tiered needs --backup-to FOLDER, or --backup-to s3://NAME/PREFIX");
  const bool only_tier_has_bucket = !config.tier_bucket.empty() && !bucket::is_url(place);
  if (auto checked =
          bucket::check_place(only_tier_has_bucket ? config.tier_bucket : place, config.backups.access);
      !checked)
    return checked;
  for (const char* name : {"bucket-cache", "bucket-object-size", "bucket-upload-every"})
    if (config.tier_bucket.empty() && config.given.contains(name))
      return wrong(std::string("--") + name + " needs --bucket s3://NAME/PREFIX");
  if (place.empty() || bucket::is_url(place)) return {};
  const auto whole = [](const std::string& path) {
    std::error_code no_working_folder;
    return (std::filesystem::absolute(path, no_working_folder) / "").lexically_normal().string();
  };
  if (whole(place).starts_with(whole(config.data_dir)))
    return wrong("--backup-to must not lie in the data folder; name a folder on another disk, or a bucket");
  return {};
}

}  // namespace

ServerConfig::ServerConfig() {
  data_dir = "./kontiki-data";
  kafka = {"localhost", 9092};
  peer = {"localhost", 9093};
}

std::size_t at_most_an_eighth_of_memory(std::size_t usual) {
  return std::min<std::size_t>(usual, posix::share_of_this_process().memory_bytes / 8);
}

ConfigResult finish(ServerConfig& config) {
  if (!config.given.contains("socket.request.max.bytes"))
    config.limits.request_memory_max = at_most_an_eighth_of_memory(config.limits.request_memory_max);
  if (!config.given.contains("offsets.retention.minutes"))
    config.groups.lingering_ms = group::kLingeringOffsetsMs;
  config.is_alone = config.seeds.empty();
  if (config.is_alone) config.seeds = {config.peer};
  if (!config.is_alone && config.peer.port == 0)
    return wrong("--peer must name a port, as the other brokers have to find it");
  const bool is_seed = std::ranges::find(config.seeds, config.peer) != config.seeds.end();
  if (!config.joins && !is_seed)
    return wrong(fmt::format(
        "--seeds must contain this broker's own peer address {}, spelt the same way; add it, "
        "or correct --peer. If the cluster is there already, and this is one more broker, say --join "
        "instead of --seeds",
        config.peer.text()));
  const bool is_local =
      std::ranges::any_of(config.seeds, [](const auto& seed) { return env::is_loopback(seed.host); });
  if (config.joins && (is_wildcard(config.peer.host) || (env::is_loopback(config.peer.host) && !is_local)))
    return wrong(fmt::format("--peer {} cannot be reached by the other brokers; give --peer HOST:PORT",
                             config.peer.text()));
  const auto names_no_host = [](const char* flag, const env::Address& address, const char* advertised) {
    return wrong(
        fmt::format("{} {} listens on every interface, so clients must be told which address to use: "
                    "give it with {} HOST:PORT",
                    flag, address.text(), advertised));
  };
  if (is_wildcard(config.kafka.host) && !config.advertised)
    return names_no_host("--kafka", config.kafka, "--advertised");
  if (config.external && is_wildcard(config.external->host) && !config.external_advertised)
    return names_no_host("--external", *config.external, "--external-advertised");
  if (!config.external && (config.external_advertised || config.only_external_log_in))
    return wrong("--external-advertised and --open-inside need --external HOST:PORT");
  if (config.only_external_log_in && config.users_file.empty() && config.client_tls.certificate.empty())
    return wrong("--open-inside needs --users or --tls-certificate: without them --external is open, too");
  if (config.keeps_acls() && config.users_file.empty())
    return wrong("--acls needs --users FILE, because rules apply only to clients that log in");
  if (auto checked = check_access(config); !checked) return checked;
  if (auto checked = check_backups(config); !checked) return checked;
  const posix::TlsFiles& clients = config.client_tls;
  if (clients.certificate.empty() != clients.key.empty() ||
      (clients.certificate.empty() && !clients.authorities.empty()))
    return wrong("--tls-certificate and --tls-key belong together, and --tls-client-ca needs both");
  const posix::TlsFiles& peers = config.peer_tls;
  if (peers.certificate.empty() != peers.key.empty() || peers.key.empty() != peers.authorities.empty())
    return wrong("--peer-tls-certificate, --peer-tls-key and --peer-tls-ca belong together; give all three");
  if (config.peer_tls_optional && peers.certificate.empty())
    return wrong("--peer-tls-optional needs --peer-tls-certificate FILE");
  if (auto checked = check_ways_around_logins(config); !checked) return checked;
  config.access.requires_certificates = !clients.authorities.empty();
  if (config.groups.session_timeout_min_ms > config.groups.session_timeout_max_ms)
    return wrong("--group.min.session.timeout.ms must not be above --group.max.session.timeout.ms");
  return {};
}

Result<ServerConfig, std::string> make_server_config(const std::optional<std::string>& file,
                                                     const NamedValues& flags,
                                                     const NamedValues& environment) {
  ServerConfig config;
  config.file = file;
  config.flags = flags;
  config.environment = environment;
  for (std::size_t* budget : {&config.limits.request_bytes_max, &config.limits.answer_bytes_max,
                              &config.limits.compaction_bytes_max})
    *budget = std::max(at_most_an_eighth_of_memory(*budget), kBudgetBytesMin);
  config.limits.state_bytes_max = posix::share_of_this_process().memory_bytes / 4;
  if (file) {
    if (auto read = read_config_file(*file, config); !read) return unexpected(read.error());
  }
  for (const auto& [name, value] : environment) {
    const auto named = find_key(name, Source::kEnvironment);
    if (value.empty() && named && turns_protection_on(named->key.name()))
      return unexpected(fmt::format(
          "the environment variable {} is empty, so the broker could run without that protection; give it a value, or unset it",
          name));
    if (value.empty() || (!named && is_variable_of_others(name, value))) continue;
    if (!named)
      return unexpected(
          fmt::format("the environment variable {} names no setting{}; correct it or unset it. "
                      "`kontiki server --help` lists the settings.",
                      name, key_suggestion(name, Source::kEnvironment)));
    if (auto set = apply_value(*named, value, Source::kEnvironment, config); !set)
      return unexpected(fmt::format("the environment variable {} {}", name, set.error()));
  }
  for (const auto& [name, value] : flags) {
    const auto named = find_key("--" + name, Source::kFlag);
    if (!named)
      return unexpected(fmt::format("unknown flag --{}{}; `kontiki server --help` lists the flags.", name,
                                    key_suggestion("--" + name, Source::kFlag)));
    if (auto set = apply_value(*named, value, Source::kFlag, config); !set)
      return unexpected(fmt::format("--{} {}", name, set.error()));
  }
  if (auto finished = finish(config); !finished) return unexpected(finished.error());
  return config;
}

std::vector<std::string> warnings_of(const ServerConfig& config) {
  std::vector<std::string> warnings;
  if (!config.users_file.empty() && config.client_tls.certificate.empty())
    warnings.emplace_back(
        "Security: clients log in without TLS. Anyone on the network can read messages and PLAIN passwords. "
        "Set --tls-certificate and --tls-key.");
  for (const std::string& place : {config.backups.place, config.tier_bucket})
    if (std::string warning = bucket::endpoint_warning(place, config.backups.access); !warning.empty())
      warnings.push_back(std::move(warning));
  if (config.oauth.is_on() && !config.acls)
    warnings.emplace_back(
        "Security: everybody with a token for this audience may do everything. Set --acls true.");
  if (config.access.accepts_weaker)
    warnings.emplace_back(
        "Security: with --accept-weaker-access, this broker starts even if it lacks the cluster's logins or ACLs. "
        "Remove the setting once all brokers have the same access settings.");
  if (config.access.allows_without_rule)
    warnings.emplace_back(
        "Security: with --allow.everyone.if.no.acl.found, every user may change the rules unless the cluster "
        "itself has one. `kontiki acl allow USER all --cluster` adds one.");
  if (config.http_open && config.users_file.empty() && !env::is_loopback(config.http.host))
    warnings.push_back(fmt::format(
        "Security: --http-open lets everybody who reaches {} read{} all data. Set --users to require a login.",
        config.http.text(), config.http_read_only ? "" : " and change"));
  const auto warn_of_open_peer = [&](std::string_view advice) {
    warnings.push_back(
        fmt::format("Security: the peer address {} needs no authentication. Anyone who can connect to it "
                    "can act as a broker, and read or change all data. {}",
                    config.peer.text(), advice));
  };
  if (config.peer_tls_optional) warn_of_open_peer("Remove --peer-tls-optional once all brokers use TLS.");
  if (has_unguarded_peer(config) && !config.peer_open)
    warn_of_open_peer("Set --peer-tls-certificate, --peer-tls-key and --peer-tls-ca.");
  return warnings;
}

}  // namespace kontiki::server
