#include "gateway/calls/bearer.h"

#include "base/log.h"
#include "base/utf8.h"
#include "broker/broker.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kAuditUserBytesMax = 100;
constexpr std::int64_t kKeysWaitUsMax = 10 * kSecondUs;

std::string_view mechanism_of_login(const Login& login) {
  if (login.bearer) return login.session ? kSignInMechanism : "Bearer";
  if (login.session) return "session";
  return login.access_key.empty() ? "Basic" : "SQS";
}

}  // namespace

Task<std::string> objection_to(LocalBroker& local, const std::string& user) {
  return local.ask<std::string>([user](broker::Broker& broker, const Setter<std::string>& set) {
    if (broker.shard(0).given_users().contains(user)) return set(broker::reserved_user_reason(user));
    set(std::string());
  });
}

Task<TokenVerdict> judge_token(Services& services, sasl::CheckToken check_token, std::string token) {
  auto checked = check_token(token, services.loop.clock.wall_ms());
  const std::int64_t latest_us = services.loop.now_us() + kKeysWaitUsMax;
  while (!checked && checked.error().kind == sasl::TokenError::Kind::kAwaitingKeys) {
    if (services.loop.now_us() >= latest_us)
      co_await refuse(Code::kUnavailable,
                      "The broker waits for the keys of the identity provider. Try again.");
    co_await services.loop.pause(sasl::kTokenRetryUs);
    checked = check_token(token, services.loop.clock.wall_ms());
  }
  TokenVerdict verdict;
  if (!checked) {
    verdict.refusal = checked.error();
    co_return verdict;
  }
  verdict.login.user = checked->user;
  verdict.login.bearer = *checked;
  const std::string objection = co_await objection_to(services.broker, checked->user);
  if (!objection.empty()) verdict.refusal = sasl::TokenError{objection};
  co_return verdict;
}

Task<Login> check_bearer(const Call& call, std::string token) {
  Services& services = call.services;
  const Task<TokenVerdict> judging = judge_token(services, services.options.check_token, std::move(token));
  TokenVerdict verdict = co_await judging;
  if (!verdict.refusal) co_return std::move(verdict.login);
  const std::string& reason = verdict.refusal->reason;
  log(LogLevel::kWarning, "Refused the HTTP login of {}: {}.", call.request.remote, reason);
  audit_refused_login(call, "Bearer", verdict.login.user, reason);
  co_await services.loop.pause(100 * kMillisecondUs);
  if (verdict.refusal->kind == sasl::TokenError::Kind::kLacksKeys)
    co_await refuse(Code::kUnavailable, fmt::format("Try again: {}.", reason));
  co_await refuse(Code::kNotLoggedIn, fmt::format("The login was refused: {}.", reason));
  co_return Login();
}

void audit_login(const Call& call, const Login& login) {
  if (!call.services.options.audit || login.user.empty()) return;
  call.services.options.audit({.kind = broker::AuditEvent::Kind::kLogin,
                               .user = login.user,
                               .remote = call.request.remote,
                               .mechanism = std::string(mechanism_of_login(login)),
                               .groups = login.bearer.value_or(sasl::Token()).groups});
}

void audit_refused_login(const Call& call, std::string_view mechanism, std::string_view user,
                         std::string_view reason) {
  if (!call.services.options.audit) return;
  call.services.options.audit({.kind = broker::AuditEvent::Kind::kLoginRefused,
                               .user = short_text(user, kAuditUserBytesMax),
                               .remote = call.request.remote,
                               .mechanism = std::string(mechanism),
                               .reason = std::string(reason)});
}

}  // namespace kontiki::gateway
