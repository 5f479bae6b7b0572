// Authenticator: serves a client that has to log in (SASL) until the broker knows its name: the list of APIs,
// the choice of a mechanism, and that mechanism's messages. Frames in, frames out; it neither reads nor
// sends. Owned by the Connection, and gone after the login. A client that logs in again gets a new one.
#pragma once

#include "base/slice.h"
#include "broker/connections/client_identity.h"
#include "broker/shard/audit.h"
#include "kafka/error.h"
#include "kafka/header.h"
#include "sasl/login.h"
#include "sasl/token.h"

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class ShardContext;

class Authenticator {
 public:
  static constexpr std::size_t kFrameBytesMax = sasl::kTokenBytesMax + (2u << 10);

  // If `client` has logged in before, it must keep its user and its mechanism.
  Authenticator(ShardContext& shard, ClientIdentity client, std::string remote);

  struct Answer {
    std::vector<Slice> frame = {};  // may be empty
    std::string refusal = {};       // why the connection ends after the answer; empty: it goes on
    bool awaits_keys = false;  // there is no answer yet: give the same frame again after sasl::kTokenRetryUs
  };
  // `frame`: without its size.
  Answer take(const Slice& frame);
  Answer take_request(const kafka::RequestHeader& header, const Slice& body);

  // Whether the client's certificate names its user, unless the client chooses a mechanism.
  bool may_take_certificate() const;
  // Returns the reason of a refusal; empty: is_done().
  std::string take_certificate(const env::CertificateNames& names);

  bool has_looked_up_user() const { return looked_up_.has_value(); }
  bool has_user_changed() const;  // since that lookup

  // The client has shown who it is; what comes next is a request.
  bool is_done() const { return is_done_; }
  const ClientIdentity& client() const { return client_; }  // once that is so

 private:
  struct Refusal {
    std::string reason = {};
    std::string user = {};  // that the client has named
    bool is_told = true;    // to the client; it must not learn whether a user exists
    sasl::TokenError::Kind kind = sasl::TokenError::Kind::kRefused;

    bool awaits_keys() const { return kind == sasl::TokenError::Kind::kAwaitingKeys; }
    bool lacks_keys() const { return kind == sasl::TokenError::Kind::kLacksKeys; }
  };
  using Step = Result<std::string, Refusal>;  // the mechanism's answer

  const ScramCredentials* look_up(std::string_view user);
  Answer choose(const kafka::RequestHeader& header, const Slice& body);
  Answer authenticate(const kafka::RequestHeader& header, const Slice& body);
  Answer take_bare(const Slice& message);
  Step next_with_password(std::string_view message);
  Step next_with_token(std::string_view message);
  Result<void, Refusal> accept(const std::string& user, std::vector<std::string> groups);
  void end_login_after(std::int64_t told_ms, std::int64_t accepted_ms);
  std::string refuse(const Refusal& refusal);
  Step next(const Slice& message);
  void audit(AuditEvent event) const;

  ShardContext& shard_;
  const std::string remote_;
  ClientIdentity client_;
  std::optional<sasl::Mechanism> mechanism_;   // once it is chosen
  std::optional<sasl::Login> login_;           // if that has a password
  std::optional<ScramCredentials> looked_up_;  // for that login; empty for an unknown user
  bool is_bare_ = false;                       // its messages come without the header of a request
  bool is_done_ = false;
  std::int64_t lifetime_ms_ = 0;  // for the client, which logs in again before; 0: endless
};

}  // namespace kontiki::broker
