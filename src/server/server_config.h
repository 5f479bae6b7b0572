// ServerConfig: the settings of `kontiki server`, as checked values: the broker's options, and those that only the process
// needs. server_keys.h lists them. Plain values, built at the start and again at each SIGHUP.
#pragma once

#include "backup/scheduling/backup_schedule.h"
#include "base/result.h"
#include "broker/shard/options.h"
#include "env/network.h"
#include "posix/tls/tls_context.h"
#include "server/log_output.h"
#include "server/oauth_config.h"

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::server {

inline constexpr std::size_t kBudgetBytesMin = 16u
                                               << 20;  // of the memory for requests, responses and compaction

using NamedValues = std::map<std::string, std::string>;
enum class Source : std::uint8_t { kFile, kEnvironment, kFlag };  // a later one wins

// A value as the user wrote it.
struct GivenValue {
  std::string_view name;  // the spelling that was used
  std::string text;
  Source source = Source::kFile;
};

struct ServerConfig : broker::BrokerOptions {
  ServerConfig();

  env::Address http{"localhost", 9094};
  bool http_open = false;  // console and API beyond localhost, without a login
  std::vector<std::string> http_local = {"localhost"};
  bool http_read_only = false;
  bool sqs_accept_unenforced = false;
  posix::TlsFiles client_tls;      // all empty: clients are not encrypted
  posix::TlsFiles peer_tls;        // likewise for the other brokers
  bool peer_tls_optional = false;  // also without, as long as not all of them have it
  bool peer_open = false;          // the operator guards the peer address, which has no TLS
  std::string users_file;          // empty: clients need not log in
  OauthConfig oauth;
  std::string audit_file;  // empty: there is no audit log
  backup::BackupSchedule backups;
  // It is empty without --bucket. The bucket is reached as that of the backups.
  std::string tier_bucket;
  std::size_t mirror_memory_bytes = 32U << 20;
  std::size_t shards = 0;  // 0: as the data folder has, else one per processor
  bool joins = false;      // `seeds` are others
  LogFormat log_format = LogFormat::kAuto;

  // The inputs of make_server_config(), and the values that won, by ServerKey::name.
  std::optional<std::string> file;
  NamedValues flags;
  NamedValues environment;
  std::map<std::string_view, GivenValue> given;

  // Whether clients of the usual address need settings for TLS or a login.
  bool is_locked() const {
    return !only_external_log_in && !(users_file.empty() && client_tls.certificate.empty());
  }
};

// What is wrong with a value or a file, as a sentence that follows the name of the key or "file:line: ".
using ConfigResult = Result<void, std::string>;

// Reads the YAML file at `path` into `config`. The error says file and line.
ConfigResult read_config_file(const std::string& path, ServerConfig& config);

// Fills in the defaults that depend on other values, and checks what no single value can show.
ConfigResult finish(ServerConfig& config);

// Of what the process may use. Three such budgets, and as much again for what goes beyond them, have to fit.
std::size_t at_most_an_eighth_of_memory(std::size_t usual);

// Applies the file, then the environment's KONTIKI_ variables, then the flags (named without their dashes).
Result<ServerConfig, std::string> make_server_config(const std::optional<std::string>& file,
                                                     const NamedValues& flags,
                                                     const NamedValues& environment = {});

// Sentences about security that is only half set up.
std::vector<std::string> warnings_of(const ServerConfig& config);

}  // namespace kontiki::server
