#include "sasl/login.h"

#include "sasl/bearer.h"

#include <utility>

namespace kontiki::sasl {
namespace {

std::optional<ScramMechanism> scram_of(Mechanism mechanism) {
  switch (mechanism) {
    case Mechanism::kScramSha256:
      return ScramMechanism::kSha256;
    case Mechanism::kScramSha512:
      return ScramMechanism::kSha512;
    case Mechanism::kPlain:
    case Mechanism::kOauthBearer:
      break;
  }
  return std::nullopt;
}

}  // namespace

// ---- the server -----------------------------------------------------------------------------------------

Login::Login(Mechanism mechanism, Find find, Passwords& passwords) : find_(find), passwords_(passwords) {
  if (const auto scram = scram_of(mechanism))
    scram_.emplace(*scram, [find, scram](std::string_view user) -> std::optional<ScramCredential> {
      const ScramCredentials* credentials = find(user);
      if (credentials == nullptr || !credentials->contains(*scram)) return std::nullopt;
      return credentials->at(*scram);
    });
}

Result<Login::Answer, std::string> Login::next(std::string_view message) {
  if (!scram_) return next_plain(message);
  const bool is_final = std::exchange(has_begun_, true);
  auto answer = is_final ? scram_->final(message) : scram_->first(message);
  if (!answer) return unexpected(answer.error());
  return Answer{std::move(*answer), is_final};
}

// RFC 4616: whom to act for (if not the user), a zero, the user, a zero, the password.
Result<Login::Answer, std::string> Login::next_plain(std::string_view message) {
  const std::size_t user_at = message.find('\0') + 1;
  const std::size_t password_at = message.find('\0', user_at) + 1;
  if (user_at == 0 || password_at == 0 || message.find('\0', password_at) != message.npos)
    return unexpected<std::string>("a PLAIN message that does not parse");
  user_ = message.substr(user_at, password_at - user_at - 1);
  const std::string_view on_behalf_of = message.substr(0, user_at - 1);
  if (!on_behalf_of.empty() && on_behalf_of != user_)
    return unexpected<std::string>("a request to act as another user");
  const ScramCredentials* credentials = find_(user_);
  if (credentials == nullptr) return unexpected<std::string>("an unknown user");
  if (!passwords_.is_right(user_, *credentials, message.substr(password_at)))
    return unexpected<std::string>("a wrong password");
  return Answer{{}, true};
}

// ---- the client -----------------------------------------------------------------------------------------

LoginClient::LoginClient(Mechanism mechanism, const std::string& user, const std::string& password) {
  if (const auto scram = scram_of(mechanism))
    scram_.emplace(*scram, user, password);
  else if (mechanism == Mechanism::kOauthBearer)
    only_message_ = bearer_message(password);
  else
    only_message_ = std::string(1, '\0') + user + std::string(1, '\0') + password;
}

std::string LoginClient::first() {
  return scram_ ? scram_->first() : only_message_;
}

Result<std::optional<std::string>, std::string> LoginClient::next(std::string_view answer) {
  if (!scram_) return std::nullopt;
  if (std::exchange(has_proved_, true)) {
    if (scram_->is_server(answer)) return std::nullopt;
    return unexpected<std::string>("the server does not know the password itself");
  }
  auto message = scram_->final(answer);
  if (!message) return unexpected(message.error());
  return std::optional(std::move(*message));
}

}  // namespace kontiki::sasl
