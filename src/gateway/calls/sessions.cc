#include "gateway/calls/sessions.h"

#include "gateway/calls/bearer.h"
#include "metadata/types.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::int64_t kSessionIdleUs = 12 * 60 * kMinuteUs;
constexpr std::size_t kCookiesMax = 8;  // of a request; each may cost a question to another broker
// The broker's id follows. Browsers share cookies between the ports of a host.
constexpr std::string_view kCookiePrefix = "kontiki-";

std::string key_of_cookie(std::string_view cookie) {
  return sasl::to_base64(sasl::hash(ScramMechanism::kSha256, cookie));
}

// Takes a broker's id and `separator` from the front of `text`.
std::optional<std::int32_t> take_broker_id(std::string_view& text, char separator) {
  std::int32_t id = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), id);
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  if (error != std::errc() || id < 0 || !text.starts_with(separator)) return std::nullopt;
  text.remove_prefix(1);
  return id;
}

sasl::Token account_in(const JsonFields& told) {
  sasl::Token account{.user = std::string(told.text("user")),
                      .accepted_until_ms = told.number("ends_ms", 0, INT64_MAX),
                      .shown_name = std::string(told.text("name"))};
  for (const json::value& group : told.array("groups")) {
    if (group.is_string())
      account.groups.emplace_back(group.get_string());
    else
      told.reject("groups", "a list of texts");
  }
  return account;
}

}  // namespace

Sessions::Sessions(Services& services) : services_(services), secret_(random_token()) {
  services.questions.serve("session",
                           [this](json::value asked) { return tell_of_session(std::move(asked)); });
  services.questions.serve("token", [this](json::value asked) { return tell_of_token(std::move(asked)); });
}

// ---- on the broker that keeps a session -----------------------------------------------------------------

bool Sessions::has_expired(const Session& session) const {
  if (session.account) return services_.loop.clock.wall_ms() >= session.account->accepted_until_ms;
  return services_.loop.now_us() - session.used_us >= kSessionIdleUs;
}

void Sessions::make_room_for(const Login& login) {
  std::erase_if(all_, [this](const auto& one) { return has_expired(one.second); });
  const auto is_of_account = [&](const auto& one) {
    return one.second.account && one.second.user == login.user;
  };
  const bool has_too_many =
      login.bearer && std::cmp_greater_equal(std::ranges::count_if(all_, is_of_account), kOfAccountMax);
  if (!has_too_many && all_.size() < kSessionsMax) return;
  all_.erase(std::ranges::min_element(all_, {}, [&](const auto& one) {
    return std::pair(has_too_many && !is_of_account(one), one.second.used_us);
  }));
}

std::string Sessions::open(Login& login, bool is_https) {
  make_room_for(login);
  const std::string cookie = random_token();
  login.token = random_token();
  login.session = {services_.broker.id(), key_of_cookie(cookie)};
  all_[login.session->key] = {login.user, login.token, login.credentials, services_.loop.now_us(),
                              login.bearer};
  // Other programs below the same host do not get the cookie, if the console's path is known.
  const std::optional<SignInOptions>& sign_in = services_.options.sign_in;
  const std::string scope =
      login.bearer && sign_in
          ? fmt::format("Path={}; Max-Age={}", sign_in->console_path(), sign_in->session_ms / 1000)
          : "Path=/";
  return fmt::format("{}{}={}; {}; HttpOnly; SameSite=Strict{}", kCookiePrefix, services_.broker.id(), cookie,
                     scope, is_https ? "; Secure" : "");
}

Task<json::object> Sessions::tell_of_session(json::value question) {
  std::string unknown;
  const JsonFields fields(question, unknown);
  const std::string key(fields.text("session"));
  json::object told;
  const auto found = all_.find(key);
  if (found == all_.end()) co_return told;
  const Session session = found->second;
  found->second.used_us = services_.loop.now_us();
  bool is_over = fields.flag("end") || has_expired(session);
  if (!is_over && !session.account) {
    const ScramCredentials credentials = co_await services_.broker.credentials_of(session.user);
    is_over = credentials != session.credentials;
  }
  if (is_over) {
    all_.erase(key);
    co_return told;
  }
  told["user"] = session.user;
  told["token"] = session.token;
  if (!session.account) co_return told;
  told["groups"] = json::array(session.account->groups.begin(), session.account->groups.end());
  told["name"] = session.account->shown_name;
  told["ends_ms"] = session.account->accepted_until_ms;
  co_return told;
}

// ---- on any broker --------------------------------------------------------------------------------------

// This broker's cookie comes first.
std::vector<SessionName> Sessions::names_in(const http::Request& request) const {
  std::vector<SessionName> names;
  for_each_cookie(request, kCookiePrefix, [&](std::string_view cookie) {
    if (const auto home = take_broker_id(cookie, '='))
      names.insert(*home == services_.broker.id() ? names.begin() : names.end(),
                   {*home, key_of_cookie(cookie)});
  });
  names.resize(std::min(names.size(), kCookiesMax));
  return names;
}

Task<std::optional<json::object>> Sessions::ask_home(SessionName name, bool ends) {
  return services_.questions.ask(name.home, {{"session", name.key}, {"end", ends}});
}

// A user with a password must still exist, and gets its credentials. An account's name may have entered --users meanwhile.
Task<bool> Sessions::is_user_valid(Login& login) {
  if (login.bearer) {
    const std::string objection = co_await objection_to(services_.broker, login.user);
    co_return objection.empty();
  }
  login.credentials = co_await services_.broker.credentials_of(login.user);
  if (login.credentials.empty()) {
    co_await services_.broker.check_metadata();
    login.credentials = co_await services_.broker.credentials_of(login.user);
  }
  co_return !login.credentials.empty();
}

Task<std::optional<Login>> Sessions::find(const http::Request& request) {
  const std::vector<SessionName> names = names_in(request);
  for (const SessionName& name : names) {
    const auto asking = ask_home(name, false);
    const std::optional<json::object> told = co_await asking;
    const json::value answer(told.value_or(json::object()));
    std::string error;
    const JsonFields fields(answer, error);
    Login login{.user = std::string(fields.text("user")),
                .token = std::string(fields.text("token")),
                .session = name};
    if (fields.has("ends_ms")) login.bearer = account_in(fields);
    if (!error.empty()) continue;
    if (const bool is_valid = co_await is_user_valid(login); !is_valid) continue;
    if (!std::exchange(is_watching_, true)) watching_ = watch();
    co_return login;
  }
  co_return std::nullopt;
}

Task<http::Fields> Sessions::close(const http::Request& request) {
  const std::vector<SessionName> names = names_in(request);
  std::set<std::string> paths;
  paths.emplace("/");
  if (services_.options.sign_in) paths.insert(services_.options.sign_in->console_path());
  http::Fields fields;
  for (const SessionName& name : names) {
    const auto ending = ask_home(name, true);
    co_await ending;
    for (const LoginRef& login : services_.logins.all())
      if (login->session == name) services_.logins.end(*login);
    for (const std::string& path : paths)
      fields.emplace_back("Set-Cookie",
                          fmt::format("{}{}=; Path={}; Max-Age=0", kCookiePrefix, name.home, path));
  }
  co_return fields;
}

// A logout at another broker ends the requests that run here.
Task<> Sessions::watch() {
  while (true) {
    co_await services_.loop.pause(kSecondUs);
    std::vector<std::pair<LoginRef, Task<std::optional<json::object>>>> asked;
    for (const LoginRef& login : services_.logins.all())
      if (login->session) asked.emplace_back(login, ask_home(*login->session, false));
    for (const auto& one : asked) {
      const std::optional<json::object> told = co_await one.second;
      if (!told || !told->contains("user")) services_.logins.end(*one.first);
    }
  }
}

// ---- tokens without a session ---------------------------------------------------------------------------

std::string Sessions::common_token() const {
  return fmt::format("{}-{}", services_.broker.id(), secret_);
}

Task<json::object> Sessions::tell_of_token(json::value question) const {
  std::string unknown;
  json::object told;
  told["is_known"] = sasl::are_equal(JsonFields(question, unknown).text("token"), common_token());
  co_return told;
}

Task<bool> Sessions::is_common_token(std::string token) {
  std::string_view secret = token;
  const auto home = take_broker_id(secret, '-');
  if (!home || secret.size() != secret_.size()) co_return false;
  json::object question;
  question["token"] = token;
  const auto asking = services_.questions.ask(*home, std::move(question));
  std::optional<json::object> told = co_await asking;
  co_return told && (*told)["is_known"] == json::value(true);
}

}  // namespace kontiki::gateway
