// Login: the exchange by which a client proves its name, for each mechanism, and the client's side of it.
// Takes and gives the mechanism's messages, as they travel in SaslAuthenticate. Values; used by one thread.
#pragma once

#include "base/result.h"
#include "model/scram_credential.h"
#include "sasl/mechanism.h"
#include "sasl/passwords.h"
#include "sasl/scram.h"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::sasl {

// The server's side of the mechanisms with a password.
class Login {
 public:
  // The credentials of a user; null if there is none of this name. Valid until the call that asked is over.
  using Find = std::function<const ScramCredentials*(std::string_view user)>;

  // `passwords` outlives it.
  Login(Mechanism mechanism, Find find, Passwords& passwords);

  struct Answer {
    std::string bytes;
    bool is_done = false;  // the client is who it says it is
  };
  // An error is why the client is refused, for the operator; the client is told no more than that.
  Result<Answer, std::string> next(std::string_view message);
  // Who it wants to be; empty before that is known.
  const std::string& user() const { return scram_ ? scram_->user() : user_; }

 private:
  Result<Answer, std::string> next_plain(std::string_view message);

  const Find find_;
  Passwords& passwords_;
  std::optional<ScramServer> scram_;  // none: PLAIN
  std::string user_;                  // of PLAIN
  bool has_begun_ = false;
};

// The client's side.
class LoginClient {
 public:
  // For OAUTHBEARER, `password` is the token.
  LoginClient(Mechanism mechanism, const std::string& user, const std::string& password);

  std::string first();
  // The next message after the server's answer; none if that was the last one. An error: this is not the
  // server that it claims to be.
  Result<std::optional<std::string>, std::string> next(std::string_view answer);

 private:
  std::optional<ScramClient> scram_;  // none: PLAIN or OAUTHBEARER
  std::string only_message_;
  bool has_proved_ = false;
};

}  // namespace kontiki::sasl
