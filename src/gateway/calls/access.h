// Access: decides whether a request may use the console and the API, and as which user. Access rules are not its job:
// brokers apply them to the user's Client. docs/build/http.md has the rules. Owned by the Gateway.
#pragma once

#include "gateway/calls/routes.h"
#include "gateway/calls/sessions.h"
#include "gateway/calls/sign_in.h"

#include <optional>
#include <string>

namespace kontiki::gateway {

class Access {
 public:
  Access(Services& services, Routes& routes);

  // Whether the port offers the console and the API to this connection and Host.
  Outcome<> check_offered(const http::Request& request) const;
  // Checks all rules, and gives the call its Login and its Client.
  Task<> admit(Call& call, Effect effect);
  // The same for a call that has its Login already, or needs none.
  Task<> admit_identified(Call& call, Effect effect);

 private:
  bool is_local(const std::string& address) const;
  Outcome<> check_local(const http::Request& request) const;
  Task<> give_client(Call& call, Effect effect, const Login& login);
  Task<> check_token(const Call& call, const Login& login);
  Task<std::optional<Login>> identify(const Call& call);
  Task<Login> check_password(const Call& call, std::string user, std::string password);
  Task<Answer> describe(std::optional<Login> login);
  Task<Answer> show(Call& call);
  Task<Answer> log_in(Call& call);
  Task<Answer> log_out(Call& call);

  Services& services_;
  Sessions sessions_;
  SignIn sign_in_;
};

}  // namespace kontiki::gateway
