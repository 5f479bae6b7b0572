// AccessOptions: logins beyond passwords, the default of the access rules, and the audit log. A part of BrokerOptions.
#pragma once

#include "broker/shard/audit.h"
#include "sasl/token.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::broker {

// The part of a client's certificate that is the name of its user.
enum class CertificateUser : std::uint8_t { kNone, kCommonName, kSubject };

struct AccessOptions {
  sasl::CheckToken check_token = {};  // empty: OAUTHBEARER is not offered
  CertificateUser certificate_user = CertificateUser::kNone;
  std::int64_t login_ms_max = 0;       // (connections.max.reauth.ms) 0: only a token ends a login
  bool allows_without_rule = false;    // (allow.everyone.if.no.acl.found)
  bool prepares_acls = false;          // rules may be stored, but have no effect yet
  bool requires_certificates = false;  // of clients; the network checks them
  bool accepts_weaker = false;         // it may lack settings that its cluster has: cluster/access_guard.h
  Audit audit = {};                    // empty: there is no audit log
  sasl::ReportKeys report_keys = {};   // empty: no identity provider is set
};

// The users of --users may do everything, so a provider or an authority must not be able to name one.
inline std::string reserved_user_reason(std::string_view user) {
  return "the user \"" + std::string(user) + "\" is in the --users file, and logs in with a password only";
}

}  // namespace kontiki::broker
