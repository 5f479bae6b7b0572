#include "toolkit/java_properties.h"

#include "cli/text_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <iomanip>
#include <iterator>
#include <optional>
#include <sstream>

namespace kontiki::toolkit {
namespace {

// A truststore in PEM has no password, and its type shows in the file.
constexpr std::string_view kJavaKeysWithoutEffect[] = {
    "client.dns.lookup",  "default.api.timeout.ms", "key.deserializer",    "key.serializer",
    "max.block.ms",       "max.poll.records",       "ssl.truststore.type", "ssl.truststore.password",
    "value.deserializer", "value.serializer"};

// Java removes the backslashes of the file before it parses the value. None for \t, \u00e9 and their like.
std::optional<std::string> without_file_escapes(std::string_view value) {
  std::string plain;
  for (std::size_t at = 0; at < value.size(); ++at) {
    if (value[at] == '\\' && at + 1 < value.size() && std::string_view("tnrfu").contains(value[++at]))
      return std::nullopt;
    plain += value[at];
  }
  return plain;
}

struct JaasOption {
  std::string_view module;
  std::string_view name;
  std::string_view key;  // of librdkafka
};
constexpr JaasOption kJaasOptions[] = {
    {"PlainLoginModule", "username", "sasl.username"},
    {"PlainLoginModule", "password", "sasl.password"},
    {"ScramLoginModule", "username", "sasl.username"},
    {"ScramLoginModule", "password", "sasl.password"},
    {"OAuthBearerLoginModule", "clientId", "sasl.oauthbearer.client.id"},
    {"OAuthBearerLoginModule", "clientSecret", "sasl.oauthbearer.client.secret"},
    {"OAuthBearerLoginModule", "scope", "sasl.oauthbearer.scope"},
    {"OAuthBearerLoginModule", "audience", "sasl.oauthbearer.audience"}};

// MODULE required username="..." password="...";
std::optional<LibrarySettings> jaas_login(const std::string& value) {
  std::string text = without_file_escapes(value).value_or("");
  text.erase(text.find_last_not_of("; \t") + 1);
  std::istringstream words(text);
  std::string module, flag;
  words >> module >> flag;
  module.erase(0, module.rfind('.') + 1);
  LibrarySettings login;
  for (std::string name, option; std::getline(words >> std::ws, name, '=');) {
    name.erase(name.find_last_not_of(" \t") + 1);
    const char quote = (words >> std::ws).peek() == '\'' ? '\'' : '"';
    if (!(words >> std::quoted(option, quote))) return std::nullopt;
    const auto* known = std::ranges::find_if(
        kJaasOptions, [&](const JaasOption& one) { return one.module == module && one.name == name; });
    if (known != std::end(kJaasOptions))
      login.emplace_back(known->key, option);
    else if (name != "serviceName")
      return std::nullopt;
  }
  const auto has = [&](std::string_view key) {
    return std::ranges::count(login, key, &LibrarySettings::value_type::first) > 0;
  };
  if (module != "OAuthBearerLoginModule" && !(has("sasl.username") && has("sasl.password")))
    return std::nullopt;
  return login;
}

}  // namespace

Result<LibrarySettings, std::string> from_java(const std::string& key, const std::string& value) {
  if (std::ranges::find(kJavaKeysWithoutEffect, key) != std::end(kJavaKeysWithoutEffect))
    return LibrarySettings{};
  if (key == kJaasKey) {
    if (auto login = jaas_login(value)) return std::move(*login);
    return unexpected<std::string>(
        "must name PlainLoginModule or ScramLoginModule with a username and a password, or OAuthBearerLoginModule with clientId, clientSecret, scope and audience; or set sasl.username and sasl.password instead");
  }
  if (key == "sasl.login.callback.handler.class" && value.starts_with("org.apache.kafka.") &&
      value.ends_with(".OAuthBearerLoginCallbackHandler"))
    return LibrarySettings{};
  if (key == "ssl.truststore.location") {
    if (cli::read_text(value, "certificates").value_or("").contains("-----BEGIN CERTIFICATE-----"))
      return LibrarySettings{{"ssl.ca.location", value}};
    return unexpected(fmt::format(
        "must name a PEM file that can be read; convert a Java truststore with `keytool -list -rfc -keystore {} > ca.pem`, "
        "and set ssl.ca.location=ca.pem instead",
        value));
  }
  if (key == "ssl.truststore.certificates" || key == "ssl.keystore.key" ||
      key == "ssl.keystore.certificate.chain" || key == "ssl.keystore.type")
    return unexpected<std::string>(
        "is not supported here; name PEM files with ssl.ca.location, ssl.certificate.location and ssl.key.location");
  if (key == "ssl.endpoint.identification.algorithm" && value.empty()) return LibrarySettings{{key, "none"}};
  return LibrarySettings{{key, value}};
}

}  // namespace kontiki::toolkit
