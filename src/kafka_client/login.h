// log_in: the client's side of a SASL login on a new Link. If the login ends, the Link repeats it.
#pragma once

#include "kafka_client/link.h"
#include "sasl/mechanism.h"

#include <functional>
#include <string>

namespace kontiki::kafka_client {

struct Credentials {
  sasl::Mechanism mechanism = sasl::Mechanism::kPlain;
  std::string user = {};
  std::string password = {};
  std::function<std::string()> token = {};  // of OAUTHBEARER: the newest one
};

// Fails with kNotLoggedIn if the broker refuses the user, or does not prove that it knows the password.
Task<> log_in(Link& link, const Credentials& credentials);

}  // namespace kontiki::kafka_client
