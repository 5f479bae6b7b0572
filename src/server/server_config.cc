#include "server/server_config.h"

#include "base/limits.h"
#include "cli/text_file.h"
#include "posix/machine_share.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <system_error>
#include <utility>

namespace kontiki::server {
namespace {

constexpr std::size_t kShardsMax = 256;
constexpr std::int32_t kReplicationFactorMax = 100;
constexpr std::size_t kSeedsMax = 100;
constexpr std::size_t kMoveBytesMin = 64u << 10;
constexpr std::size_t kMoveBytesMax = 1ull << 40;
constexpr std::size_t kIntMax = std::numeric_limits<std::int32_t>::max();  // of Kafka's settings
constexpr std::size_t kConnectionsMax = 1'000'000;
constexpr std::int64_t kMillisecondUs = 1000;
constexpr std::int64_t kIdleMsMin = 1000;
constexpr std::int64_t kExpirationMsMin = 60'000;
constexpr std::int32_t kGroupMsMax = 86'400'000;
constexpr std::int64_t kRetentionMinutesMax = 60 * 24 * 365 * 100;
constexpr std::int32_t kCoordinatorsMax = 1000;
constexpr std::size_t kRequestSizeMin = 64u << 10;
constexpr std::size_t kRequestSizeMax = 1u << 30;
constexpr std::size_t kBudgetBytesMin = 16u << 20;
constexpr std::size_t kBudgetBytesMax = 1ull << 40;

constexpr std::array<std::pair<std::string_view, LogLevel>, 4> kLogLevels{{
    {"debug", LogLevel::kDebug},
    {"info", LogLevel::kInfo},
    {"warning", LogLevel::kWarning},
    {"error", LogLevel::kError},
}};

ConfigResult wrong(std::string sentence) {
  return unexpected<std::string>(std::move(sentence));
}

template <typename T>
ConfigResult set_number(T& into, const std::string& value, T low, T high) {
  T number{};
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), number);
  if (error == std::errc{} && end == value.data() + value.size() && number >= low && number <= high) {
    into = number;
    return {};
  }
  return wrong(fmt::format("must be a whole number from {} to {}, not '{}'", low, high, value));
}

// For what is counted in microseconds inside.
ConfigResult set_milliseconds(std::int64_t& into_us, const std::string& value, std::int64_t low) {
  std::int64_t ms = 0;
  auto set = set_number(ms, value, low, std::numeric_limits<std::int64_t>::max() / kMillisecondUs);
  if (set) into_us = ms * kMillisecondUs;
  return set;
}

ConfigResult set_address(env::Address& into, const std::string& value) {
  auto address = env::parse_address(value);
  if (!address) return wrong(address.error());
  into = std::move(*address);
  return {};
}

ConfigResult set_node_id(ServerConfig& config, const std::string& value) {
  return set_number(config.node_id.value, value, 0, std::numeric_limits<std::int32_t>::max());
}

ConfigResult set_path(std::string& into, const std::string& value) {
  auto path = cli::path_of(value);
  if (!path) return wrong(path.error());
  into = std::move(*path);
  return {};
}

ConfigResult set_data(ServerConfig& config, const std::string& value) {
  if (value.empty()) return wrong("must name a folder, not be empty");
  return set_path(config.data_dir, value);
}

ConfigResult set_file(std::string& into, const std::string& value) {
  if (value.empty()) return wrong("must name a file, not be empty");
  return set_path(into, value);
}

bool is_loopback(const std::string& host) {
  return host == "localhost" || host == "::1" || host.starts_with("127.");
}

bool is_wildcard(const std::string& host) {
  return host == "0.0.0.0" || host == "::";
}

ConfigResult set_advertised(std::optional<env::Address>& into, const std::string& value) {
  env::Address address;
  if (auto set = set_address(address, value); !set) return set;
  if (address.port == 0 || is_wildcard(address.host))
    return wrong(fmt::format("must be an address that clients can connect to, not '{}'", value));
  into = std::move(address);
  return {};
}

ConfigResult set_seeds(ServerConfig& config, const std::string& value, bool joins) {
  if (!config.seeds.empty() && config.joins != joins)
    return wrong(
        "cannot stand beside the other one of --seeds and --join: a broker is one of the seeds, or joins "
        "them");
  std::vector<env::Address> seeds;
  for (std::size_t begin = 0; begin <= value.size();) {
    const std::size_t end = std::min(value.find(',', begin), value.size());
    env::Address seed;
    if (auto set = set_address(seed, value.substr(begin, end - begin)); !set) return set;
    if (seed.port == 0)
      return wrong(fmt::format("must name the port of every seed, but '{}' has port 0", seed.text()));
    if (std::find(seeds.begin(), seeds.end(), seed) != seeds.end()) {
      return wrong(fmt::format("must name every broker once, but '{}' stands there twice", seed.text()));
    }
    seeds.push_back(std::move(seed));
    begin = end + 1;
  }
  if (seeds.size() > kSeedsMax) return wrong(fmt::format("must be at most {} addresses", kSeedsMax));
  config.seeds = std::move(seeds);
  config.joins = joins;
  return {};
}

ConfigResult set_choice(bool& choice, const std::string& value) {
  if (value != "true" && value != "false")
    return wrong(fmt::format("must be true or false, not '{}'", value));
  choice = value == "true";
  return {};
}

ConfigResult set_log_level(ServerConfig& config, const std::string& value) {
  for (const auto& [name, level] : kLogLevels) {
    if (name != value) continue;
    config.log_level = level;
    return {};
  }
  return wrong(fmt::format("must be debug, info, warning or error, not '{}'", value));
}

constexpr std::array kKeys{
    ServerKey{"node-id", "N", "number of this broker, different for each; never changes (default 1)", false,
              set_node_id},
    ServerKey{"data", "DIR", "folder for everything that this broker keeps (default ./kontiki-data)", false,
              set_data},
    ServerKey{"kafka", "HOST:PORT", "where Kafka clients connect (default localhost:9092)", false,
              [](ServerConfig& c, const std::string& v) { return set_address(c.kafka, v); }},
    ServerKey{"peer", "HOST:PORT",
              "where the other brokers connect; opened only with --seeds or --join (default localhost:9093)",
              false, [](ServerConfig& c, const std::string& v) { return set_address(c.peer, v); }},
    ServerKey{"http", "HOST:PORT", "where health, metrics and administration answer (default localhost:9094)",
              false, [](ServerConfig& c, const std::string& v) { return set_address(c.http, v); }},
    ServerKey{
        "seeds", "HOST:PORT,...",
        "peer addresses of the brokers that start the cluster, this one included, the same list on each; "
        "their number stays for good (default: this broker alone)",
        true, [](ServerConfig& c, const std::string& v) { return set_seeds(c, v, false); }},
    ServerKey{"join", "HOST:PORT,...",
              "instead of --seeds: the seeds of a cluster that is there already, for one more broker, or for "
              "one of them that comes back with an empty data folder",
              true, [](ServerConfig& c, const std::string& v) { return set_seeds(c, v, true); }},
    ServerKey{"advertised", "HOST:PORT",
              "the address that clients are told to use (default: that of --kafka)", false,
              [](ServerConfig& c, const std::string& v) { return set_advertised(c.advertised, v); }},
    ServerKey{
        "external", "HOST:PORT",
        "a second address for Kafka clients, those of another network; they are told the brokers' addresses "
        "there (default: none)",
        false, [](ServerConfig& c, const std::string& v) { return set_address(c.external.emplace(), v); }},
    ServerKey{"external-advertised", "HOST:PORT",
              "the address that those clients are told to use (default: that of --external)", false,
              [](ServerConfig& c, const std::string& v) { return set_advertised(c.external_advertised, v); }},
    ServerKey{"tls-certificate", "FILE",
              "clients connect with TLS only, and are shown this certificate: PEM, with those behind it that "
              "its authority wants",
              false,
              [](ServerConfig& c, const std::string& v) { return set_file(c.client_tls.certificate, v); }},
    ServerKey{"tls-key", "FILE", "its private key: PEM, without a pass phrase", false,
              [](ServerConfig& c, const std::string& v) { return set_file(c.client_tls.key, v); }},
    ServerKey{
        "tls-client-ca", "FILE",
        "clients must show a certificate of one of these authorities (PEM) themselves (default: they need "
        "none)",
        false, [](ServerConfig& c, const std::string& v) { return set_file(c.client_tls.authorities, v); }},
    ServerKey{"peer-tls-certificate", "FILE",
              "brokers talk to each other with TLS, and show this certificate; the same kind on each of them",
              false,
              [](ServerConfig& c, const std::string& v) { return set_file(c.peer_tls.certificate, v); }},
    ServerKey{"peer-tls-key", "FILE", "its private key", false,
              [](ServerConfig& c, const std::string& v) { return set_file(c.peer_tls.key, v); }},
    ServerKey{
        "peer-tls-ca", "FILE",
        "whoever has a certificate of these authorities (PEM) is taken for a broker: they must be there for "
        "nothing else",
        false, [](ServerConfig& c, const std::string& v) { return set_file(c.peer_tls.authorities, v); }},
    ServerKey{"peer-tls-optional", "BOOL",
              "brokers also talk without TLS: for the time in which they get it one after the other (default "
              "false)",
              false,
              [](ServerConfig& c, const std::string& v) { return set_choice(c.peer_tls_optional, v); }},
    ServerKey{
        "users", "FILE",
        "clients have to log in (SASL): as one of the users of this file, a line NAME:PASSWORD for each, or "
        "as one made with `kontiki user add`",
        false, [](ServerConfig& c, const std::string& v) { return set_file(c.users, v); }},
    ServerKey{"acls", "BOOL",
              "users made with `kontiki user add` may do what `kontiki acl` allows them, and nothing else; "
              "those of "
              "--users may do everything (default false)",
              false, [](ServerConfig& c, const std::string& v) { return set_choice(c.acls, v); }},
    ServerKey{
        "share-groups", "BOOL",
        "offer share groups (KIP-932), a preview that may give a finished message out again; takes effect "
        "once it is set on all brokers, and for good (default false)",
        false, [](ServerConfig& c, const std::string& v) { return set_choice(c.share_groups, v); }},
    ServerKey{"open-inside", "BOOL",
              "clients that come by --kafka need neither TLS nor a login, those that come by --external do "
              "(default false)",
              false, [](ServerConfig& c, const std::string& v) { return set_choice(c.open_inside, v); }},
    ServerKey{"shards", "N",
              "threads that partitions are spread over (default: as the data folder has, else one per "
              "processor and "
              "512 MiB of memory that this process may use)",
              false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.shards, v, std::size_t{1}, kShardsMax);
              }},
    ServerKey{"auto-create-topics", "BOOL", "create a topic when a client first asks for it (default true)",
              false,
              [](ServerConfig& c, const std::string& v) { return set_choice(c.auto_create_topics, v); }},
    ServerKey{"accept-old-copy", "BOOL",
              "go on with a data folder that is an old copy, and may lose what this broker has acknowledged "
              "since (default false)",
              false, [](ServerConfig& c, const std::string& v) { return set_choice(c.accept_old_copy, v); }},
    ServerKey{"default-partitions", "N", "partitions of topics that do not say how many (default 1)", false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.default_partitions, v, 1, limits::kPartitionsPerTopicMax);
              }},
    ServerKey{
        "default-replication-factor", "N",
        "replicas of topics that do not say how many (default: 3, or fewer while there are fewer brokers)",
        false,
        [](ServerConfig& c, const std::string& v) {
          return set_number(c.default_replication_factor, v, 1, kReplicationFactorMax);
        }},
    ServerKey{"move-bytes-per-second", "N",
              "how fast partitions that are being moved fill their new replicas, beside what is written "
              "meanwhile (default 67108864)",
              false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.move_bytes_per_second, v, kMoveBytesMin, kMoveBytesMax);
              }},
    ServerKey{"max.connections", "N",
              "connections of clients in total; further ones are closed at once (default 10000)", false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.limits.connections_max, v, std::size_t{1}, kConnectionsMax);
              }},
    ServerKey{
        "max.connections.per.ip", "N",
        "connections from one address; further ones are closed at once (default: only the total counts)",
        false,
        [](ServerConfig& c, const std::string& v) {
          return set_number(c.limits.connections_per_host_max, v, std::size_t{1}, kIntMax);
        }},
    ServerKey{"connections.max.idle.ms", "N",
              "a connection without a request for this long is closed (default 600000)", false,
              [](ServerConfig& c, const std::string& v) {
                return set_milliseconds(c.limits.connection_idle_us, v, kIdleMsMin);
              }},
    ServerKey{"socket.request.max.bytes", "N",
              "the largest request; a client that announces a larger one is cut off (default 104857600)",
              false,
              [](ServerConfig& c, const std::string& v) {
                c.limits.request_memory_max = broker::BrokerLimits().request_memory_max;
                return set_number(c.limits.request_size_max, v, kRequestSizeMin, kRequestSizeMax);
              }},
    ServerKey{"queued.max.request.bytes", "N",
              "memory for requests being served; above, no further ones are read (default 536870912, at most "
              "an eighth of the memory)",
              false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.limits.request_bytes_max, v, kBudgetBytesMin, kBudgetBytesMax);
              }},
    ServerKey{"queued.max.response.bytes", "N",
              "memory for large answers that clients have yet to take; above, fetches wait (default "
              "536870912, at most an eighth of the memory)",
              false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.limits.answer_bytes_max, v, kBudgetBytesMin, kBudgetBytesMax);
              }},
    ServerKey{"producer.id.expiration.ms", "N",
              "an idempotent producer that is silent for this long is forgotten (default 86400000)", false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.limits.producer_id_expiration_ms, v, kExpirationMsMin,
                                  std::int64_t{std::numeric_limits<std::int32_t>::max()});
              }},
    ServerKey{"transaction.max.timeout.ms", "N",
              "the longest that a producer may leave a transaction open; those that ask for more are refused "
              "(default "
              "900000)",
              false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.limits.transaction_timeout_ms_max, v, 1,
                                  std::numeric_limits<std::int32_t>::max());
              }},
    ServerKey{"group.initial.rebalance.delay.ms", "N",
              "a new consumer group waits this long for further members (default 3000)", false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.groups.initial_rebalance_delay_ms, v, std::int64_t{0},
                                  std::int64_t{kGroupMsMax});
              }},
    ServerKey{"group.min.session.timeout.ms", "N",
              "the shortest session timeout that a member may ask for (default 6000)", false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.groups.session_timeout_min_ms, v, 1, kGroupMsMax);
              }},
    ServerKey{"group.max.session.timeout.ms", "N",
              "the longest session timeout that a member may ask for (default 1800000)", false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.groups.session_timeout_max_ms, v, 1, kGroupMsMax);
              }},
    ServerKey{"group.max.size", "N", "members of one consumer group (default 1000)", false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.groups.group_size_max, v, std::size_t{1}, limits::kGroupMembersMax);
              }},
    ServerKey{"offsets.retention.minutes", "N",
              "committed offsets of a group without members are kept for this long (default 10080)", false,
              [](ServerConfig& c, const std::string& v) {
                std::int64_t minutes = 0;
                auto set = set_number(minutes, v, std::int64_t{1}, kRetentionMinutesMax);
                if (set) c.groups.offsets_retention_ms = minutes * 60'000;
                return set;
              }},
    ServerKey{
        "offsets.topic.num.partitions", "N",
        "coordinators that consumer groups are spread over; counts when the first group comes, and never "
        "changes then (default 16)",
        false,
        [](ServerConfig& c, const std::string& v) {
          return set_number(c.coordinators, v, 1, kCoordinatorsMax);
        }},
    ServerKey{"offsets.topic.replication.factor", "N", "replicas of each coordinator, likewise", false,
              [](ServerConfig& c, const std::string& v) {
                return set_number(c.coordinator_replication, v, 1, kReplicationFactorMax);
              }},
    ServerKey{"log-level", "LEVEL", "debug, info, warning or error (default info)", false, set_log_level},
};

}  // namespace

std::string_view to_string(LogLevel level) {
  return kLogLevels[static_cast<std::size_t>(level)].first;
}

std::span<const ServerKey> server_keys() {
  return kKeys;
}

const ServerKey* find_server_key(std::string_view name) {
  const auto* found =
      std::find_if(kKeys.begin(), kKeys.end(), [&](const ServerKey& key) { return key.name == name; });
  return found == kKeys.end() ? nullptr : found;
}

std::size_t at_most_an_eighth_of_memory(std::size_t usual) {
  return std::min<std::size_t>(usual, posix::share_of_this_process().memory_bytes / 8);
}

ConfigResult finish(ServerConfig& config) {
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
      std::ranges::any_of(config.seeds, [](const auto& seed) { return is_loopback(seed.host); });
  if (config.joins && (is_wildcard(config.peer.host) || (is_loopback(config.peer.host) && !is_local)))
    return wrong(fmt::format("--peer {} is not where the other brokers find this one; give --peer HOST:PORT",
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
  if (!config.external && (config.external_advertised || config.open_inside))
    return wrong(
        "--external-advertised and --open-inside say something of --external HOST:PORT; give that, too");
  if (config.open_inside && config.users.empty() && config.client_tls.certificate.empty())
    return wrong(
        "--open-inside leaves the address of --external locked, but neither --users nor --tls-certificate "
        "locks it; give one of them");
  if (config.acls && config.users.empty())
    return wrong("--acls says what users may do, but nobody has to say who it is; give --users FILE, too");
  const posix::TlsFiles& clients = config.client_tls;
  if (clients.certificate.empty() != clients.key.empty() ||
      (clients.certificate.empty() && !clients.authorities.empty()))
    return wrong("--tls-certificate and --tls-key belong together, and --tls-client-ca needs both");
  const posix::TlsFiles& peers = config.peer_tls;
  if (peers.certificate.empty() != peers.key.empty() || peers.key.empty() != peers.authorities.empty())
    return wrong("--peer-tls-certificate, --peer-tls-key and --peer-tls-ca belong together; give all three");
  if (config.peer_tls_optional && peers.certificate.empty())
    return wrong("--peer-tls-optional says something of --peer-tls-certificate FILE; give that, too");
  if (config.groups.session_timeout_min_ms > config.groups.session_timeout_max_ms)
    return wrong("--group.min.session.timeout.ms must not be above --group.max.session.timeout.ms");
  return {};
}

Result<ServerConfig, std::string> make_server_config(const std::optional<std::string>& file,
                                                     const std::map<std::string, std::string>& flags) {
  ServerConfig config;
  for (std::size_t* budget : {&config.limits.request_bytes_max, &config.limits.answer_bytes_max,
                              &config.limits.compaction_bytes_max})
    *budget = std::max(at_most_an_eighth_of_memory(*budget), kBudgetBytesMin);
  config.limits.request_memory_max = at_most_an_eighth_of_memory(config.limits.request_memory_max);
  if (file) {
    if (auto read = read_config_file(*file, config); !read) return unexpected(read.error());
  }
  for (const auto& [name, value] : flags) {
    const ServerKey* key = find_server_key(name);
    if (key == nullptr) return unexpected(fmt::format("unknown flag --{}", name));
    if (auto set = key->set(config, value); !set)
      return unexpected(fmt::format("--{} {}", name, set.error()));
  }
  if (auto finished = finish(config); !finished) return unexpected(finished.error());
  return config;
}

}  // namespace kontiki::server
