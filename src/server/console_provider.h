// ConsoleProvider: the broker's requests to the identity provider at which people sign in to the console. They run on threads
// of their own, so a silent provider holds up nothing else. Owned by the Server; used from any thread.
//
// Bounded: kRequestsMax requests at once. A further login is refused.
#pragma once

#include "gateway/calls/sign_in_options.h"
#include "posix/workers.h"
#include "server/providers.h"

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>
#include <string>

namespace kontiki::server {

class ConsoleProvider {
 public:
  // Requires that check_access() has accepted `config`, with a console's client. `providers` outlives it.
  ConsoleProvider(const OauthConfig& config, Providers& providers);

  // Its functions use this object.
  const gateway::SignInOptions& options() const { return options_; }

 private:
  static constexpr std::size_t kRequestsMax = 16;
  using Text = Result<std::string, std::string>;
  using Done = gateway::SignInOptions::Done;
  using Grant = gateway::SignInOptions::Grant;
  struct Endpoints {
    std::string authorization;
    std::string token;
    bool takes_basic = true;  // else the secret goes into the form
    std::chrono::steady_clock::time_point fresh_until;
  };

  void run_aside(std::function<Text()> request, Done done);
  void find_login_page(Done done);
  std::optional<Endpoints> known_endpoints();
  // These two block.
  Result<Endpoints, std::string> endpoints();
  Text redeem(const Grant& grant);

  const OauthConfig config_;  // of this provider alone
  ProviderKeys& keys_;
  gateway::SignInOptions options_;

  std::atomic<std::size_t> requests_ = 0;  // under way
  std::mutex mutex_;
  std::optional<Endpoints> endpoints_;  // guarded by mutex_
  posix::Workers workers_{kRequestsMax, "oauth-login"};
};

}  // namespace kontiki::server
