// Logins by `Authorization: Bearer TOKEN` (RFC 6750), and the audit log's lines about all logins of the HTTP port.
#pragma once

#include "gateway/calls/call.h"

#include <string>
#include <string_view>

namespace kontiki::gateway {

// Fails with kNotLoggedIn and the reason, or with kUnavailable while the provider's keys cannot be had.
Task<Login> check_bearer(const Call& call, std::string token);

void audit_login(const Call& call, const Login& login);
// `mechanism`: "Basic", "Bearer" or "SQS".
void audit_refused_login(const Call& call, std::string_view mechanism, std::string_view user,
                         std::string_view reason);

}  // namespace kontiki::gateway
