// ClientIdentity: the way by which a client comes, and its user. A value.
#pragma once

#include "broker/connections/client_traffic.h"
#include "env/network.h"
#include "metadata/types.h"

#include <string>

namespace kontiki::broker {

struct ClientIdentity {
  metadata::Listener listener = metadata::Listener::kMain;
  std::string user = {};  // empty until it has logged in, if it has to
  // "host:port" of a client of some broker's HTTP port; that broker has checked its login. Else empty.
  std::string relayed_from = {};
  ClientTraffic traffic = {};

  bool is_relayed() const { return !relayed_from.empty(); }
  std::string remote(const env::Connection& stream) const {
    return is_relayed() ? relayed_from : stream.remote();
  }
};

}  // namespace kontiki::broker
