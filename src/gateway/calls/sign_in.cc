#include "gateway/calls/sign_in.h"

#include "base/log.h"
#include "base/printable.h"
#include "base/utf8.h"
#include "broker/broker.h"
#include "gateway/calls/bearer.h"
#include "metadata/levels.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

namespace kontiki::gateway {
namespace {

constexpr std::string_view kBeginPath = "/api/session/login";
constexpr std::size_t kRefusalBytesMax = 600;        // its cookie has up to three bytes for each
constexpr std::size_t kLoginCookiesBytesMax = 6000;  // of one browser; nginx takes a header of 8 KiB

Answer redirect_to(std::string url) {
  Answer answer{http::Response()};
  answer.response.status = http::Status::kSeeOther;
  answer.response.fields = {{"Location", std::move(url)}, {"Referrer-Policy", "no-referrer"}};
  return answer;
}

void set_cookie(Answer& answer, std::string cookie) {
  answer.response.fields.emplace_back("Set-Cookie", std::move(cookie));
}

// The provider's own words, if it has sent the browser back without a code.
Outcome<> check_provider_error(const Call& call) {
  const auto error = call.parameter("error");
  if (!error) return {};
  const auto description = call.parameter("error_description");
  return refuse(Code::kNotLoggedIn,
                fmt::format("the provider answers: {}{}", *error, description ? ", " + *description : ""));
}

}  // namespace

SignIn::SignIn(Services& services, Routes& routes, Sessions& sessions)
    : services_(services), sessions_(sessions) {
  routes.add({"GET", kBeginPath, Effect::kPublic, kAnyNames, [this](Call& call) { return begin(call); }});
  routes.add({"GET", kCallbackPath, Effect::kPublic, kAnyNames, [this](Call& call) { return finish(call); }});
}

Task<bool> SignIn::is_offered() {
  if (!services_.options.sign_in) co_return false;
  if (has_level_) co_return true;
  const Task<bool> asking = services_.broker.ask<bool>([](broker::Broker& broker, const Setter<bool>& set) {
    set(broker.shard(0).cluster().level() >= metadata::kLevelOfSignIn);
  });
  const bool has_level = co_await asking;
  has_level_ |= has_level;
  co_return has_level_;
}

Outcome<> SignIn::check_turned_on() const {
  if (services_.options.sign_in) return {};
  return refuse(Code::kTurnedOff,
                fmt::format("Broker {} has no single sign-on for the console. Start each broker with "
                            "--oauth-console-client.",
                            services_.broker.id()));
}

Task<> SignIn::check_level() {
  if (const bool is_known = co_await is_offered(); is_known) co_return;
  co_await services_.broker.await_start();
  co_await services_.broker.check_metadata();
  if (const bool is_reached = co_await is_offered(); !is_reached)
    co_await refuse(Code::kOldBroker,
                    fmt::format("single sign-on needs the feature level {}, so upgrade all brokers first",
                                metadata::kLevelOfSignIn));
}

Task<std::string> SignIn::ask_provider(std::function<void(SignInOptions::Done)> ask) const {
  using Told = Result<std::string, std::string>;
  Future<Told> answer(services_.loop.executor);
  ask(answer.setter());
  const Task<Told> waiting = wait_for(std::move(answer));
  Told told = co_await waiting;
  if (!told) co_await refuse(Code::kUnavailable, told.error());
  co_return std::move(*told);
}

// The reason travels in a cookie, because anybody could put words of their own into an address.
Answer SignIn::refusal(const Call& call, const std::string& page, const std::string& user,
                       const Problem& problem) {
  std::string reason = printable(short_text(problem.message, kRefusalBytesMax));
  reason = short_text(reason, kRefusalBytesMax);
  if (reason.ends_with('.')) reason.pop_back();
  if (logged_refusals_.allows(services_.loop.now_us()))
    log(LogLevel::kWarning, "Refused the console's single sign-on of {}: {}.", call.request.remote, reason);
  audit_refused_login(call, kSignInMechanism, user, reason);
  Answer answer = redirect_to(fmt::format("{}?refused{}", options().console_url, page));
  set_cookie(answer,
             fmt::format("kontiki-refusal={}; Path={}; Max-Age=60; SameSite=Strict{}", url_encoded(reason),
                         options().console_path(), options().is_https() ? "; Secure" : ""));
  return answer;
}

// ---- the way to the provider ----------------------------------------------------------------------------

// The cookie must belong to the host to which the provider returns. Behind a proxy no header tells reliably which host the
// browser has asked for, so each login goes to the console's address first.
Task<Answer> SignIn::begin(Call& call) {
  co_await check_turned_on();
  const std::string page = kept_page(call.parameter("page").value_or(""));
  if (!call.parameter("moved"))
    co_return redirect_to(
        fmt::format("{}?moved=true&page={}", options().url_of(kBeginPath), url_encoded(page)));
  const Task<Answer> sending = send_to_provider(call, page);
  Outcome<Answer> sent = co_await attempt(sending);
  if (!sent) co_return refusal(call, page, "", sent.error());
  co_return std::move(*sent);
}

Task<Answer> SignIn::send_to_provider(const Call& call, std::string page) {
  co_await check_level();
  const Task<std::string> finding = ask_provider(options().find_login_page);
  const std::string endpoint = co_await finding;
  const BegunLogin begun = BegunLogin::begin(page, services_.loop.clock.wall_ms());
  Answer answer = redirect_to(fmt::format(
      "{}{}response_type=code&client_id={}&redirect_uri={}&scope={}&state={}&nonce={}&code_challenge={}"
      "&code_challenge_method=S256",
      endpoint, endpoint.contains('?') ? '&' : '?', url_encoded(options().client),
      url_encoded(options().url_of(kCallbackPath)), url_encoded(options().scopes), begun.state(),
      begun.nonce(), begun.challenge()));
  set_cookie(answer, begun.cookie(options().is_https()));
  // Abandoned logins must not grow into a header that blocks the browser's next requests.
  std::size_t bytes = begun.cookie(false).size();
  for (const BegunLogin& earlier : BegunLogin::all_in(call.request)) {
    bytes += earlier.cookie(false).size();
    if (bytes > kLoginCookiesBytesMax) set_cookie(answer, earlier.cookie_removal());
  }
  co_return answer;
}

// ---- the way back ---------------------------------------------------------------------------------------

Task<Answer> SignIn::finish(Call& call) {
  co_await check_turned_on();
  const std::vector<BegunLogin> all = BegunLogin::all_in(call.request);
  const auto begun = std::ranges::find(all, call.parameter("state").value_or(""), &BegunLogin::state);
  if (begun == all.end())
    co_return refusal(
        call, "", "",
        Problem(Code::kNotLoggedIn,
                "this browser has not begun this login in the last ten minutes, or has finished it "
                "already"));
  std::string user;
  const Task<Login> identifying = identify(call, *begun, user);
  Outcome<Login> login = co_await attempt(identifying);
  Answer answer = login ? redirect_to(options().console_url + begun->page())
                        : refusal(call, begun->page(), user, login.error());
  set_cookie(answer, begun->cookie_removal());
  if (!login) co_return answer;
  set_cookie(answer, sessions_.open(*login, options().is_https()));
  audit_login(call, *login);
  co_return answer;
}

Task<Login> SignIn::identify(const Call& call, const BegunLogin& begun, std::string& user) {
  if (begun.is_over(services_.loop.clock.wall_ms()))
    co_await refuse(Code::kNotLoggedIn, "this login began more than ten minutes ago");
  if (const std::string issuer = call.parameter("iss").value_or(options().issuer); issuer != options().issuer)
    co_await refuse(Code::kNotLoggedIn,  // RFC 9207
                    fmt::format("the answer has the issuer {:?}, and the broker takes {:?}",
                                short_text(issuer, 200), options().issuer));
  co_await check_provider_error(call);
  const SignInOptions::Grant grant{call.parameter("code").value_or(""), begun.verifier()};
  if (grant.code.empty()) co_await refuse(Code::kNotLoggedIn, "the provider has sent no code");
  co_await check_level();
  const Task<std::string> redeeming = ask_provider(std::bind_front(options().redeem, grant));
  const std::string id_token = co_await redeeming;
  const Task<TokenVerdict> judging =
      judge_token(services_, std::bind_front(options().check_id_token, begun.nonce()), id_token);
  TokenVerdict verdict = co_await judging;
  user = verdict.login.user;
  if (verdict.refusal) co_await refuse(Code::kNotLoggedIn, verdict.refusal->reason);
  // The session outlasts the token, which may be valid for five minutes only.
  verdict.login.bearer->accepted_until_ms = services_.loop.clock.wall_ms() + options().session_ms;
  co_return std::move(verdict.login);
}

}  // namespace kontiki::gateway
