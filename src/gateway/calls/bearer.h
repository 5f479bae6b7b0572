// Logins by `Authorization: Bearer TOKEN` (RFC 6750), and the audit log's lines about all logins of the HTTP port.
#pragma once

#include "gateway/calls/call.h"

#include <optional>
#include <string>
#include <string_view>

namespace kontiki::gateway {

// The audit log's name for the console's single sign-on.
inline constexpr std::string_view kSignInMechanism = "OIDC";

// The reason for which the broker does not take this user from an identity provider; empty if it does.
Task<std::string> objection_to(LocalBroker& local, const std::string& user);

struct TokenVerdict {
  Login login;  // it has the user of a right token, also with a refusal
  std::optional<sasl::TokenError> refusal;
};
// Waits for the provider's keys, and fails with kUnavailable if that takes too long.
Task<TokenVerdict> judge_token(Services& services, sasl::CheckToken check_token, std::string token);

// Fails with kNotLoggedIn and the reason, or with kUnavailable while the provider's keys cannot be had.
Task<Login> check_bearer(const Call& call, std::string token);

void audit_login(const Call& call, const Login& login);
// `mechanism`: "Basic", "Bearer", "SQS" or kSignInMechanism.
void audit_refused_login(const Call& call, std::string_view mechanism, std::string_view user,
                         std::string_view reason);

}  // namespace kontiki::gateway
