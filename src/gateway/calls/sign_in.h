// SignIn: the console's single sign-on, by the code flow of OpenID Connect with PKCE. A browser follows both routes as links,
// so each answer is a redirect: to the provider, to the console, or to the login page with a reason. No token reaches the
// browser, and every address comes from the settings or from the provider's description. Owned by Access.
#pragma once

#include "base/rate_limit.h"
#include "gateway/calls/begun_login.h"
#include "gateway/calls/routes.h"
#include "gateway/calls/sessions.h"

#include <string>

namespace kontiki::gateway {

class SignIn {
 public:
  SignIn(Services& services, Routes& routes, Sessions& sessions);

  // Whether the broker has the settings, and the cluster the feature level.
  Task<bool> is_offered();

 private:
  const SignInOptions& options() const { return *services_.options.sign_in; }
  Outcome<> check_turned_on() const;
  Task<> check_level();
  Task<std::string> ask_provider(std::function<void(SignInOptions::Done)> ask) const;

  Task<Answer> begin(Call& call);
  Task<Answer> send_to_provider(const Call& call, std::string page);
  Task<Answer> finish(Call& call);
  // `user` gets the name in a right token, also if the login is refused.
  Task<Login> identify(const Call& call, const BegunLogin& begun, std::string& user);
  Answer refusal(const Call& call, const std::string& page, const std::string& user, const Problem& problem);

  Services& services_;
  Sessions& sessions_;
  bool has_level_ = false;  // the level never falls
  RateLimit logged_refusals_{kSecondUs, 100};
};

}  // namespace kontiki::gateway
