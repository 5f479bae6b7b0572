// ClientIdentity: the way by which a client comes, and its user. A value.
#pragma once

#include "broker/connections/client_traffic.h"
#include "env/network.h"
#include "metadata/types.h"
#include "sasl/mechanism.h"

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

inline constexpr std::int64_t kEndlessLogin = std::numeric_limits<std::int64_t>::max();

struct ClientIdentity {
  metadata::Listener listener = metadata::Listener::kMain;
  std::string user = {};                 // empty until it has logged in, if it has to
  std::vector<std::string> groups = {};  // of its token
  std::optional<sasl::Mechanism> mechanism =
      {};                                      // none: a certificate names the user, or the client is relayed
  std::int64_t login_ends_us = kEndlessLogin;  // on the monotonic clock
  // "host:port" of a client of some broker's HTTP port; that broker has checked its login. Else empty.
  std::string relayed_from = {};
  ClientTraffic traffic = {};
  bool is_guest = false;           // it has moved to the shard of its partitions
  std::uint8_t refused_moves = 0;  // that shard had no room

  bool is_relayed() const { return !relayed_from.empty(); }
  bool has_password() const { return mechanism && mechanism != sasl::Mechanism::kOauthBearer; }
  std::string remote(const env::Connection& stream) const {
    return is_relayed() ? relayed_from : stream.remote();
  }
};

}  // namespace kontiki::broker
