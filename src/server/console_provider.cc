#include "server/console_provider.h"

#include "base/log.h"
#include "base/utf8.h"
#include "posix/network/web_request.h"
#include "sasl/jose.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <string_view>
#include <utility>

namespace kontiki::server {
namespace {

constexpr std::size_t kTokenAnswerBytesMax = 256U << 10;

// The address goes into a header, or gets the client's secret.
Result<std::string, std::string> endpoint_in(const boost::json::object& described, std::string_view name,
                                             const std::string& issuer) {
  const std::string url(sasl::text_in(described, name));
  if (url.empty()) return unexpected(fmt::format("the provider {} names no {}", issuer, name));
  if (!is_plain_url(url) || !posix::check_url(url) ||
      (issuer.starts_with("https:") && !url.starts_with("https:")))
    return unexpected(fmt::format("the provider {} names the {} {:?}, which is no https:// URL", issuer, name,
                                  short_text(url, 200)));
  return url;
}

// OpenID Connect Discovery 1.0, section 3: a provider that lists no methods takes Basic.
bool takes_basic_login(const boost::json::object& described) {
  const boost::json::value* methods = described.if_contains("token_endpoint_auth_methods_supported");
  if (methods == nullptr || !methods->is_array()) return true;
  const auto lists = [&](const char* method) {
    return std::ranges::contains(methods->get_array(), boost::json::value(method));
  };
  return lists("client_secret_basic") || !lists("client_secret_post");
}

// Some providers repeat what they have got, and their words reach the browser and the logs.
std::string words_of_refusal(const boost::json::object& answer, std::initializer_list<std::string> secrets) {
  constexpr std::string_view kHidden = "***";
  std::string words;
  for (const char* name : {"error", "error_description"})
    if (const std::string_view text = sasl::text_in(answer, name); !text.empty())
      words.append(", ").append(text);
  for (const std::string& secret : secrets) {
    if (secret.empty()) continue;
    for (const std::string& spelling : {secret, posix::form_encoded(secret)}) {
      std::string hidden;
      std::size_t from = 0;
      for (std::size_t at = words.find(spelling); at != words.npos; at = words.find(spelling, from)) {
        hidden.append(words, from, at - from).append(kHidden);
        from = at + spelling.size();
      }
      words = hidden.append(words, from);
    }
  }
  return words;
}

}  // namespace

ConsoleProvider::ConsoleProvider(const OauthConfig& config, Providers& providers)
    : config_(console_provider_of(config).value()), keys_(providers.of_issuer(config_.rules.issuer)) {
  const ConsoleLoginConfig& console = config_.console;
  options_ = {.console_url = console.url,
              .issuer = keys_.issuer(),
              .provider_name = posix::host_of_url(keys_.issuer()),
              .client = console.client,
              .scopes = console.scopes,
              .session_ms = console.session_ms};
  options_.find_login_page = std::bind_front(&ConsoleProvider::find_login_page, this);
  options_.redeem = [this](Grant grant, Done done) {
    run_aside([this, grant = std::move(grant)] { return redeem(grant); }, std::move(done));
  };
  options_.check_id_token = [this](const std::string& nonce, std::string_view token, std::int64_t wall_ms) {
    sasl::TokenRules rules = config_.rules;
    rules.audiences = {config_.console.client};
    rules.audience_claim = "aud";
    rules.nonce = nonce;
    auto checked = keys_.check_by(rules, token, wall_ms);
    // The provider has just answered, so an outage is over. A code cannot be used again, and the login waits for the keys.
    if (!checked && checked.error().kind == sasl::TokenError::Kind::kLacksKeys)
      checked.error().kind = sasl::TokenError::Kind::kAwaitingKeys;
    return checked;
  };
  log(LogLevel::kInfo, "the console's single sign-on needs this redirect URI for the client {} at {}: {}",
      console.client, keys_.issuer(), options_.url_of(gateway::kCallbackPath));
}

void ConsoleProvider::run_aside(std::function<Text()> request, Done done) {
  if (++requests_ > kRequestsMax) {
    --requests_;
    return done(unexpected(fmt::format("{} other logins wait for the provider; try again", kRequestsMax)));
  }
  workers_.add([this, request = std::move(request), done = std::move(done)] {
    Text answer = request();
    --requests_;
    done(std::move(answer));
  });
}

void ConsoleProvider::find_login_page(Done done) {
  if (const auto known = known_endpoints()) return done(known->authorization);
  run_aside(
      [this] { return endpoints().transform([](const Endpoints& found) { return found.authorization; }); },
      std::move(done));
}

std::optional<ConsoleProvider::Endpoints> ConsoleProvider::known_endpoints() {
  const std::lock_guard lock(mutex_);
  if (endpoints_ && std::chrono::steady_clock::now() >= endpoints_->fresh_until) endpoints_.reset();
  return endpoints_;
}

Result<ConsoleProvider::Endpoints, std::string> ConsoleProvider::endpoints() {
  if (auto known = known_endpoints()) return std::move(*known);
  const auto described = keys_.description({});
  if (!described) return unexpected(described.error());
  const Text authorization = endpoint_in(*described, "authorization_endpoint", keys_.issuer());
  const Text token = endpoint_in(*described, "token_endpoint", keys_.issuer());
  if (!authorization || !token) return unexpected(authorization ? token.error() : authorization.error());
  const Endpoints found{*authorization, *token, takes_basic_login(*described),
                        std::chrono::steady_clock::now() + std::chrono::milliseconds(config_.refresh_ms)};
  const std::lock_guard lock(mutex_);
  endpoints_ = found;
  return found;
}

// RFC 6749, section 4.1.3. The secret is read each time, so its file may be replaced.
ConsoleProvider::Text ConsoleProvider::redeem(const Grant& grant) {
  const auto found = endpoints();
  if (!found) return unexpected(found.error());
  const Text secret = read_console_secret(config_.console);
  if (!secret) return secret;
  posix::WebRequest request{.url = found->token,
                            .authorities = config_.authorities,
                            .form = {{"grant_type", "authorization_code"},
                                     {"code", grant.code},
                                     {"redirect_uri", options_.url_of(gateway::kCallbackPath)},
                                     {"code_verifier", grant.verifier}}};
  if (!secret->empty() && found->takes_basic) {
    request.user = options_.client;
    request.password = *secret;
  } else {
    request.form.emplace_back("client_id", options_.client);
    if (!secret->empty()) request.form.emplace_back("client_secret", *secret);
  }
  const auto answer = posix::send_web_request(request);
  if (!answer) return unexpected(answer.error());
  if (answer->body.size() > kTokenAnswerBytesMax)
    return unexpected(
        fmt::format("{} answers with more than {} KiB", request.url, kTokenAnswerBytesMax >> 10));
  const boost::json::object fields = sasl::parse_object(answer->body).value_or(boost::json::object());
  if (answer->status != 200)
    return unexpected(fmt::format("{} answers with status {}{}", request.url, answer->status,
                                  words_of_refusal(fields, {*secret, grant.verifier, grant.code})));
  const std::string_view token = sasl::text_in(fields, "id_token");
  if (token.empty())
    return unexpected(
        fmt::format("{} answers without an ID token; let the client use OpenID Connect", request.url));
  return std::string(token);
}

}  // namespace kontiki::server
