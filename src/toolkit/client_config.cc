#include "toolkit/client_config.h"

#include "base/without_password.h"
#include "cli/text_file.h"
#include "toolkit/rdkafka.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <sstream>
#include <string_view>

namespace kontiki::toolkit {
namespace {

ClientConfig& global() {
  static ClientConfig config;
  return config;
}

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kBlank = " \t";
  const std::size_t begin = text.find_first_not_of(kBlank);
  if (begin == text.npos) return {};
  return text.substr(begin, text.find_last_not_of(kBlank) - begin + 1);
}

using Set = Result<void, std::string>;

Set set_protocol(ClientConfig& config, const std::string& value) {
  const std::string protocol = cli::lower_case(value);
  config.is_encrypted = protocol == "ssl" || protocol == "sasl_ssl";
  config.logs_in = protocol == "sasl_plaintext" || protocol == "sasl_ssl";
  if (config.is_encrypted || config.logs_in || protocol == "plaintext") return {};
  return unexpected(
      fmt::format("must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, not '{}'", without_password(value)));
}

Set set_mechanism(ClientConfig& config, std::string& value) {
  for (char& c : value) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  const auto mechanism = sasl::find_mechanism(value);
  if (!mechanism)
    return unexpected(fmt::format("must be SCRAM-SHA-256, SCRAM-SHA-512, PLAIN or OAUTHBEARER, not '{}'",
                                  without_password(value)));
  config.login.mechanism = *mechanism;
  config.names_mechanism = true;
  return {};
}

bool is_false(const std::string& value) {
  const std::string word = cli::lower_case(value);
  return word == "false" || word == "f" || word == "0";
}

// For these there are others that say the same with files, which our own connections can use.
constexpr std::string_view kUnused[] = {"ssl.ca.pem", "ssl.certificate.pem", "ssl.key.pem",
                                        "ssl.engine.location", "ssl.keystore.location"};

constexpr std::string_view kBrokers[] = {"bootstrap.servers", "metadata.broker.list"};

// Those that our own connections need, too. What librdkafka gets stays in `value`.
Set apply(ClientConfig& config, const std::string& key, std::string& value) {
  if (is_token_key(key)) return set_token_key(config.token, key, value);
  if (key.starts_with("ssl.") && key.ends_with(".location")) {
    auto path = cli::path_of(value);
    if (!path) return unexpected(path.error());
    value = std::move(*path);
  }
  if (std::ranges::find(kBrokers, key) != std::end(kBrokers)) config.brokers = value;
  if (std::ranges::find(kUnused, key) != std::end(kUnused))
    return unexpected<std::string>(
        "is not supported here; name PEM files with ssl.ca.location, ssl.certificate.location and "
        "ssl.key.location");
  if (key == "security.protocol") return set_protocol(config, value);
  if (key == "sasl.mechanism" || key == "sasl.mechanisms") return set_mechanism(config, value);
  if (key == "sasl.username") config.login.user = value;
  if (key == "sasl.password") config.login.password = value;
  if (key == "ssl.ca.location" && value != "probe") config.tls.authorities = value;
  if (key == "ssl.crl.location") config.tls.revocations = value;
  if (key == "ssl.cipher.suites") config.tls.ciphers = value;
  if (key == "ssl.curves.list") config.tls.curves = value;
  if (key == "ssl.sigalgs.list") config.tls.signatures = value;
  if (key == "ssl.certificate.location") config.tls.certificate = value;
  if (key == "ssl.key.location") config.tls.key = value;
  if (key == "ssl.key.password") config.tls.key_password = value;
  if (key == "enable.ssl.certificate.verification") config.tls.checks_certificate = !is_false(value);
  if (key == "ssl.endpoint.identification.algorithm")
    config.tls.checks_host = cli::lower_case(value) != "none";
  return {};
}

// Errors quote only such keys. Any other text at the start of a line may be a password.
bool looks_like_key(const std::string& key) {
  if (key.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789._") != key.npos) return false;
  if (key.contains('.')) return true;
  const Conf trial(rd_kafka_conf_new());
  char error[512];
  return rd_kafka_conf_set(trial.get(), key.c_str(), "", error, sizeof error) != RD_KAFKA_CONF_UNKNOWN;
}

}  // namespace

Result<ClientConfig, std::string> read_client_config(const std::string& path) {
  const auto file = cli::read_text(path, "the settings of the client");
  if (!file) return unexpected(fmt::format("{}: {}", path, file.error()));
  std::istringstream lines(*file);
  ClientConfig config;
  std::string line;
  for (int number = 1; std::getline(lines, line); ++number) {
    const std::string_view text = trimmed(line);
    if (text.empty() || text.starts_with('#') || text.starts_with('!')) continue;
    const std::size_t equals = text.find_first_of("=:");  // Java takes both
    const std::string key(trimmed(text.substr(0, equals)));
    if (equals == text.npos || !looks_like_key(key))
      return unexpected(fmt::format(
          "{}:{}: must be KEY=VALUE with a known key, such as security.protocol=SASL_SSL", path, number));
    std::string value(trimmed(text.substr(equals + 1)));
    // Only this value goes on in the next line: a password of librdkafka may end with a backslash.
    for (; key == kJaasKey && value.ends_with('\\') && std::getline(lines, line); ++number) {
      value.pop_back();
      value += trimmed(line);
    }
    Set set = apply(config, key, value);
    for (auto& [own_key, own_value] : from_java(key, value).value_or(LibrarySettings{}))
      if (set && (own_key != key || own_value != value)) set = apply(config, own_key, own_value);
    if (!set) return unexpected(fmt::format("{}:{}: {} {}", path, number, key, set.error()));
    if (std::ranges::find(kBrokers, key) == std::end(kBrokers))
      config.settings.emplace_back(key, std::move(value));
  }
  return config;
}

Result<LibrarySettings, std::string> library_settings(const ClientConfig& config) {
  LibrarySettings all;
  for (const auto& [key, value] : config.settings) {
    const auto translated = from_java(key, value);
    if (!translated) return unexpected(fmt::format("in the client file, {} {}", key, translated.error()));
    all.insert(all.end(), translated->begin(), translated->end());
  }
  std::erase_if(all, [](const auto& one) { return is_token_key(one.first); });
  const Conf trial(rd_kafka_conf_new());
  for (const auto& [key, value] : all) {
    char error[512];
    const auto result = rd_kafka_conf_set(trial.get(), key.c_str(), value.c_str(), error, sizeof error);
    if (result == RD_KAFKA_CONF_UNKNOWN)
      return unexpected(fmt::format(
          "in the client file, {} is not a setting of librdkafka; correct or remove its line", key));
    if (result != RD_KAFKA_CONF_OK)
      return unexpected(fmt::format("in the client file, {} is refused: {}", key, without_password(error)));
  }
  return all;
}

const ClientConfig& client_config() {
  return global();
}
void set_client_config(ClientConfig config) {
  global() = std::move(config);
}

}  // namespace kontiki::toolkit
