// Sessions: the console's logins, and the tokens of browsers. A session lives on the broker that made it, which its cookie
// names. The other brokers ask that one at each request, so a logout or a new password counts everywhere. Owned by Access.
//
//   {"session":KEY}             ->  {"user", "token"}, or {} if it is over; one of an identity provider also has
//                                   {"groups", "name", "ends_ms"}
//   {"session":KEY,"end":true}  ->  {}
//   {"token":TOKEN}             ->  {"is_known"}
//
// Bounded: kSessionsMax sessions, of which the one that was idle longest ends first. An account of an identity provider
// has kOfAccountMax, so that it cannot push out the sessions of others.
#pragma once

#include "gateway/calls/call.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::gateway {

class Sessions {
 public:
  explicit Sessions(Services& services);

  // Makes the login a session, and returns the value of its Set-Cookie. With a token, it lasts as long as that is accepted.
  std::string open(Login& login, bool is_https);
  // The login of the request's cookies.
  Task<std::optional<Login>> find(const http::Request& request);
  // Ends the sessions of the request's cookies, and returns the fields that remove those.
  Task<http::Fields> close(const http::Request& request);

  // For browsers that have no session.
  std::string common_token() const;
  Task<bool> is_common_token(std::string token);  // of any broker

 private:
  static constexpr std::size_t kSessionsMax = 10'000;
  static constexpr std::size_t kOfAccountMax = 100;
  struct Session {
    std::string user;
    std::string token;
    ScramCredentials credentials;  // a new password ends the session
    std::int64_t used_us = 0;
    std::optional<sasl::Token> account;  // at an identity provider; then the credentials do not count
  };

  bool has_expired(const Session& session) const;
  void make_room_for(const Login& login);
  Task<bool> is_user_valid(Login& login);
  std::vector<SessionName> names_in(const http::Request& request) const;
  Task<std::optional<json::object>> ask_home(SessionName name, bool ends);
  Task<json::object> tell_of_session(json::value question);
  Task<json::object> tell_of_token(json::value question) const;
  Task<> watch();

  Services& services_;
  const std::string secret_;
  std::map<std::string, Session> all_;  // by SessionName::key
  bool is_watching_ = false;            // from the first session on
  Task<> watching_;
};

}  // namespace kontiki::gateway
