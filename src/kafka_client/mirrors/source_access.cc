#include "kafka_client/mirrors/source_access.h"

#include "base/printable.h"
#include "base/utf8.h"
#include "kafka/field.h"
#include "metadata/mirrors.h"
#include "records/json_fields.h"

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

constexpr const char* kProtocolKey = "security.protocol";
constexpr const char* kMechanismKey = "sasl.mechanism";
constexpr const char* kChecksCertificateKey = "enable.ssl.certificate.verification";
constexpr const char* kChecksHostKey = "ssl.endpoint.identification.algorithm";

// Calls `visit` with the name and the field of each text that the parts of `access` have.
void visit_access_texts(auto& access, const auto& visit) {
  if (access.tls) {
    visit("ssl.ca.pem", access.tls->authorities);
    visit("ssl.crl.pem", access.tls->revocations);
    visit("ssl.certificate.pem", access.tls->certificate);
    visit("ssl.key.pem", access.tls->key);
    visit("ssl.key.password", access.tls->key_password);
    visit("ssl.cipher.suites", access.tls->ciphers);
    visit("ssl.curves.list", access.tls->curves);
    visit("ssl.sigalgs.list", access.tls->signatures);
  }
  if (access.provider) {
    visit("sasl.oauthbearer.token.endpoint.url", access.provider->url);
    visit("sasl.oauthbearer.client.id", access.provider->client_id);
    visit("sasl.oauthbearer.client.secret", access.provider->client_secret);
    visit("sasl.oauthbearer.scope", access.provider->scope);
    visit("sasl.oauthbearer.audience", access.provider->audience);
    visit("https.ca.pem", access.provider->authorities_pem);
  } else if (access.login) {
    visit("sasl.username", access.login->user);
    visit("sasl.password", access.login->password);
  }
}

unexpected<Problem> wrong_access(std::string_view sentence) {
  return refuse(Code::kBadRequest, fmt::format("In the settings for the source, {}.", sentence));
}

std::string take_setting(AccessSettings& from, const char* key, const char* usual = "") {
  auto taken = from.extract(key);
  return taken.empty() ? usual : std::move(taken.mapped());
}

Outcome<env::TlsClientOptions> take_tls_checks(AccessSettings& from) {
  const std::string of_certificate = take_setting(from, kChecksCertificateKey, "true");
  const std::string of_host = take_setting(from, kChecksHostKey, "https");
  if (of_certificate != "true" && of_certificate != "false")
    return wrong_access(fmt::format("{} must be true or false", kChecksCertificateKey));
  if (of_host != "https" && of_host != "none")
    return wrong_access(fmt::format("{} must be https or none", kChecksHostKey));
  return env::TlsClientOptions{.checks_certificate = of_certificate == "true",
                               .checks_host = of_host == "https",
                               .has_contents = true};
}

Outcome<> check_whole(const SourceAccess& access) {
  if (access.tls && access.tls->certificate.empty() != access.tls->key.empty())
    return wrong_access("a certificate and its private key belong together");
  if (const auto& provider = access.provider) {
    if (provider->url.empty() || provider->client_id.empty() || provider->client_secret.empty())
      return wrong_access(
          "OAUTHBEARER needs the provider's address in sasl.oauthbearer.token.endpoint.url, and "
          "sasl.oauthbearer.client.id and sasl.oauthbearer.client.secret; the brokers fetch their own tokens");
  } else if (access.login && (access.login->user.empty() || access.login->password.empty())) {
    return wrong_access("a login needs sasl.username and sasl.password");
  }
  return {};
}

}  // namespace

AccessSettings settings_of(const SourceAccess& access) {
  AccessSettings all;
  if (access.login) all[kMechanismKey] = sasl::to_string(access.login->mechanism);
  if (access.login || access.tls)
    all[kProtocolKey] = fmt::format("{}{}", access.login ? "SASL_" : "", access.tls ? "SSL" : "PLAINTEXT");
  if (access.tls && !access.tls->checks_certificate) all[kChecksCertificateKey] = "false";
  if (access.tls && !access.tls->checks_host) all[kChecksHostKey] = "none";
  visit_access_texts(access, [&all](const char* key, const std::string& text) {
    if (!text.empty()) all[key] = text;
  });
  return all;
}

Outcome<SourceAccess> source_access_of(const AccessSettings& settings) {
  AccessSettings rest = settings;
  SourceAccess access;
  const std::string protocol = take_setting(rest, kProtocolKey, "PLAINTEXT");
  if (protocol != "PLAINTEXT" && protocol != "SSL" && protocol != "SASL_PLAINTEXT" && protocol != "SASL_SSL")
    return wrong_access("security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL");
  if (protocol.ends_with("SSL")) {
    auto tls = take_tls_checks(rest);
    if (!tls) return unexpected(tls.error());
    access.tls = std::move(*tls);
  }
  if (protocol.starts_with("SASL_")) {
    const auto mechanism = sasl::find_mechanism(take_setting(rest, kMechanismKey));
    if (!mechanism)
      return wrong_access("sasl.mechanism must be SCRAM-SHA-256, SCRAM-SHA-512, PLAIN or OAUTHBEARER");
    access.login = Credentials{.mechanism = *mechanism};
    if (*mechanism == sasl::Mechanism::kOauthBearer) access.provider = ProviderLogin{};
  }
  visit_access_texts(access, [&rest](const char* key, std::string& text) { text = take_setting(rest, key); });
  if (!rest.empty())
    return wrong_access(fmt::format("{} is unknown, or has no effect with this protocol and mechanism",
                                    printable(short_text(rest.begin()->first, 100))));
  if (const auto whole = check_whole(access); !whole) return unexpected(whole.error());
  return access;
}

Outcome<std::string> secret_of(const AccessSettings& settings) {
  if (const auto checked = source_access_of(settings); !checked) return unexpected(checked.error());
  boost::json::object all;
  for (const auto& [key, value] : settings) all[key] = value;
  std::string secret = all.empty() ? std::string() : boost::json::serialize(all);
  if (secret.size() <= metadata::kMirrorSecretBytesMax) return secret;
  const auto largest =
      std::ranges::max_element(settings, {}, [](const auto& one) { return one.second.size(); });
  return wrong_access(fmt::format(
      "{} has {} bytes, but all settings and their files may have {} together. Of a bundle of authorities, give only "
      "the one that the source needs, or give none to use the authorities of the brokers' machines",
      largest->first, largest->second.size(), metadata::kMirrorSecretBytesMax));
}

Outcome<SourceAccess> source_access_in(std::string_view secret) {
  if (secret.empty()) return SourceAccess{};
  const auto parsed = records::parse_json(secret);
  if (!parsed || !parsed->is_object()) return wrong_access("the text is no JSON object");
  AccessSettings settings;
  for (const auto& one : parsed->get_object()) {
    if (!one.value().is_string()) return wrong_access("each value must be a text");
    settings[std::string(one.key())] = std::string(one.value().get_string());
  }
  return source_access_of(settings);
}

}  // namespace kontiki::kafka_client
