// log_in: the client's side of a SASL login on a new Link.
#pragma once

#include "remote/link.h"
#include "sasl/mechanism.h"

#include <string>

namespace kontiki::remote {

struct Credentials {
  sasl::Mechanism mechanism = sasl::Mechanism::kPlain;
  std::string user = {};
  std::string password = {};
};

// Fails with kNotLoggedIn if the broker refuses the user, or does not prove that it knows the password.
Task<> log_in(Link& link, const Credentials& credentials);

}  // namespace kontiki::remote
