#include "gateway/calls/access.h"

#include "base/log.h"
#include "base/printable.h"
#include "base/utf8.h"
#include "broker/shard/remote_host.h"
#include "env/loopback.h"
#include "gateway/calls/bearer.h"
#include "sasl/bearer.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::string_view kTokenField = "x-kontiki-token";
constexpr std::string_view kLacksToken =
    "A browser must send the token of GET /api/session in the header X-Kontiki-Token.";
constexpr std::string_view kHowToOpen =
    "Start the broker with --users FILE, or with --http-open true if everybody who reaches this port may do everything.";
constexpr std::uint64_t kLoginBytesMax = 16u << 10;

bool names_localhost(std::string_view host_field) {
  std::string host(host_field.starts_with('[') ? host_field.substr(1, host_field.find(']') - 1)
                                               : host_field.substr(0, host_field.find(':')));
  for (char& c : host) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
  return env::is_loopback(host);
}

bool is_from_browser(const http::Request& request) {
  return request.field("origin") || request.field("sec-fetch-site");
}

Outcome<> check_site(const http::Request& request) {
  const std::string_view site = request.field("sec-fetch-site").value_or("none");
  if (site == "none" || site == "same-origin") return {};
  return refuse(Code::kForbidden, "Pages of other sites may not use this API.");
}

bool names_proxy(const http::Request& request) {
  return std::ranges::any_of(request.fields, [](const auto& field) {
    const std::string& name = field.first;
    return name.starts_with("x-forwarded-") || name == "forwarded" || name == "x-real-ip" || name == "via";
  });
}

}  // namespace

Access::Access(Services& services, Routes& routes)
    : services_(services), sessions_(services), sign_in_(services, routes, sessions_) {
  routes.add({"GET", "/api/session", Effect::kPublic, "", [this](Call& call) { return show(call); }});
  routes.add({"POST", "/api/session", Effect::kPublic, "", [this](Call& call) { return log_in(call); }});
  routes.add({"DELETE", "/api/session", Effect::kPublic, "", [this](Call& call) { return log_out(call); }});
}

// ---- the rules ------------------------------------------------------------------------------------------

bool Access::is_local(const std::string& address) const {
  return std::ranges::any_of(services_.options.local_clients, [&](const std::string& local) {
    return local == "localhost" ? env::is_loopback(address) : local == address;
  });
}

// The rules of a port without a login.
Outcome<> Access::check_local(const http::Request& request) const {
  const std::string address = broker::plain_host_of(request.remote);
  if (!is_local(address))
    return refuse(Code::kTurnedOff,
                  fmt::format("The console and the API are off for {}, which --http-local does not name. {}",
                              address, kHowToOpen));
  // A page of another site can make its own name stand for this machine.
  if (!names_localhost(request.field("host").value_or("")))
    return refuse(Code::kTurnedOff, fmt::format("The Host header must name localhost. {}", kHowToOpen));
  // A proxy on this machine makes its clients look local. nginx shows by default only in its version of HTTP.
  if (names_proxy(request) || request.is_http_1_0)
    return refuse(Code::kTurnedOff,
                  fmt::format("The console and the API are off for proxies and HTTP/1.0. {}", kHowToOpen));
  return {};
}

Outcome<> Access::check_offered(const http::Request& request) const {
  const Options& options = services_.options;
  if (!options.needs_login && !options.is_open)
    if (Outcome<> local = check_local(request); !local) return local;
  if (request.is_encrypted) return {};
  if (options.needs_tls)
    return refuse(Code::kTurnedOff,
                  "The console and the API answer on TLS only. Use https:// with the same port.");
  const std::string address = broker::plain_host_of(request.remote);
  if (options.needs_login && !env::is_loopback(address) && !is_local(address))
    return refuse(
        Code::kTurnedOff,
        "Without TLS the broker takes passwords from localhost only. Start it with --tls-certificate and "
        "--tls-key, or use a tunnel.");
  return {};
}

// A page of another site cannot send this header without the broker's consent.
Task<> Access::check_token(const Call& call, const Login& login) {
  const std::string token(call.request.field(kTokenField).value_or(""));
  bool is_right = true;
  if (login.session) {
    is_right = sasl::are_equal(token, login.token);
  } else if (!login.bearer && is_from_browser(call.request)) {  // a browser adds no bearer token by itself
    is_right = co_await sessions_.is_common_token(token);
  }
  if (!is_right) co_await refuse(Code::kForbidden, std::string(kLacksToken));
}

Task<> Access::admit(Call& call, Effect effect) {
  const http::Request& request = call.request;
  const bool is_get = request.method == "GET" || request.is_head();
  if (is_get && effect == Effect::kPublic) co_return;
  co_await check_site(request);
  if (effect == Effect::kPublic) {
    if (is_from_browser(request) && !request.field(kTokenField))
      co_await refuse(Code::kForbidden, std::string(kLacksToken));
    co_return;
  }
  const auto login = co_await identify(call);
  if (!login) co_await refuse(Code::kNotLoggedIn, "Log in with the name and password of a Kafka user.");
  if (services_.options.needs_login) call.login = services_.logins.add(*login);
  co_await give_client(call, effect, *login);
}

Task<> Access::admit_identified(Call& call, Effect effect) {
  if (services_.options.needs_login && call.login == nullptr) co_await unexpected(login_ended());
  co_await check_site(call.request);
  const Login login = call.login == nullptr ? Login() : *call.login;
  co_await give_client(call, effect, login);
}

Task<> Access::give_client(Call& call, Effect effect, const Login& login) {
  if (effect >= Effect::kMessages) {
    if (services_.options.is_read_only)
      co_await refuse(Code::kTurnedOff,
                      "This port only reads, because the broker runs with --http-read-only true.");
    co_await check_token(call, login);
  }
  Identity identity{login.user, broker::host_of(call.request.remote) + ":http"};
  identity.has_token = login.bearer.has_value();
  if (login.bearer) identity.groups = login.bearer->groups;
  // Each request logs in. The audit log gets the first one after a pause.
  if (!services_.clients.has(identity)) audit_login(call, login);
  call.client = services_.clients.of(identity);
}

// ---- users ----------------------------------------------------------------------------------------------

Task<Login> Access::check_password(const Call& call, std::string user, std::string password) {
  Login login{.user = user, .password = password};
  login.credentials = co_await services_.broker.credentials_of(user);
  const std::int64_t now_us = services_.loop.now_us();
  const Guesses::Attempt tried{broker::host_of(call.request.remote), user, password};
  const Guesses::Verdict verdict = services_.commons->guesses.use(
      [&](Guesses& guesses) { return guesses.check(tried, login.credentials, now_us); });
  if (verdict == Guesses::Verdict::kRight) co_return login;
  if (verdict == Guesses::Verdict::kNotChecked)
    co_await refuse(Code::kTooMany,
                    "Too many wrong passwords for this user have come from this address. Wait a second.");
  const Task<> checking = services_.broker.check_metadata();
  Outcome<> checked = co_await attempt(checking);
  const ScramCredentials current = co_await services_.broker.credentials_of(user);
  if (current != login.credentials) {
    const Task<Login> again = check_password(call, user, password);
    co_return co_await again;
  }
  log(LogLevel::kWarning, "Refused the HTTP login of {}: a wrong user or password (user \"{}\").",
      call.request.remote, printable(short_text(user, 100)));
  audit_refused_login(call, "Basic", user, "a wrong user or password");
  // Late, so that guessing is slow and the time does not tell whether the user exists.
  co_await services_.loop.pause(
      std::max<std::int64_t>(0, now_us + 100 * kMillisecondUs - services_.loop.now_us()));
  co_await std::move(checked);
  co_await refuse(Code::kNotLoggedIn, "The user or the password is wrong.");
  co_return login;
}

Task<std::optional<Login>> Access::identify(const Call& call) {
  if (!services_.options.needs_login) co_return Login();
  const auto field = call.request.field("authorization");
  if (!field) co_return co_await sessions_.find(call.request);
  if (const auto token = sasl::bearer_token(*field); token && services_.options.check_token) {
    const Task<Login> checking_token = check_bearer(call, std::string(*token));
    Login bearer = co_await checking_token;
    co_return bearer;
  }
  const bool is_basic = field->starts_with("Basic ") || field->starts_with("basic ");
  const std::string pair = is_basic ? sasl::from_base64(field->substr(6)).value_or("") : "";
  const std::size_t colon = pair.find(':');
  if (colon == pair.npos)
    co_await refuse(
        Code::kNotLoggedIn,
        "The Authorization header must be Basic, with USER:PASSWORD in base64. A broker with --oauth-issuer also takes Bearer.");
  const Task<Login> checking = check_password(call, pair.substr(0, colon), pair.substr(colon + 1));
  Login login = co_await checking;
  co_return login;
}

// ---- /api/session ---------------------------------------------------------------------------------------

Task<Answer> Access::describe(std::optional<Login> login) {
  const Options& options = services_.options;
  const bool offers_sign_in = co_await sign_in_.is_offered();
  json::object shown{{"user", nullptr},
                     {"name", nullptr},
                     {"groups", json::array()},
                     {"provider", nullptr},
                     {"needs_login", options.needs_login},
                     {"token", nullptr},
                     {"read_only", options.is_read_only},
                     {"broker", services_.broker.id()},
                     {"version", options.version}};
  if (login) shown["token"] = login->session ? login->token : sessions_.common_token();
  if (login && options.needs_login) shown["user"] = login->user;
  if (login && login->bearer) {
    const sasl::Token& account = *login->bearer;
    if (!account.shown_name.empty()) shown["name"] = account.shown_name;
    shown["groups"] = json::array(account.groups.begin(), account.groups.end());
  }
  if (offers_sign_in) shown["provider"] = options.sign_in->provider_name;
  co_return Answer(shown);
}

Task<Answer> Access::show(Call& call) {
  const auto login = co_await identify(call);
  const Task<Answer> describing = describe(login);
  co_return co_await describing;
}

Task<Answer> Access::log_in(Call& call) {
  if (!services_.options.needs_login)
    co_await refuse(Code::kBadRequest, "This broker runs without --users, and needs no login.");
  // Strangers reach this route, so it takes little of the budget.
  if (call.request.body_bytes.value_or(UINT64_MAX) > kLoginBytesMax)
    co_await refuse(Code::kTooLarge, "A login needs a Content-Length of at most 16 KiB.");
  const json::value body = co_await call.json_body("user password", kLoginBytesMax);
  std::string error;
  const JsonFields fields(body, error);
  const std::string user(fields.text("user"));
  const std::string password(fields.text("password"));
  co_await check_body(error);
  const Task<Login> checking = check_password(call, user, password);
  Login login = co_await checking;
  const std::string cookie = sessions_.open(login, call.is_https());
  audit_login(call, login);
  const Task<Answer> describing = describe(login);
  Answer answer = co_await describing;
  answer.response.fields.emplace_back("Set-Cookie", cookie);
  co_return answer;
}

Task<Answer> Access::log_out(Call& call) {
  const Task<Answer> describing = describe(std::nullopt);
  Answer answer = co_await describing;
  answer.response.fields = co_await sessions_.close(call.request);
  co_return answer;
}

}  // namespace kontiki::gateway
