// HalfOpen: a Connection whose peer may end its own sending and still receive, as in TCP. Used on the connection's executor.
#pragma once

#include "env/network.h"

namespace kontiki::env {

class HalfOpen {
 public:
  // A peer that has closed the connection looks like one that has only ended its sending. It shows only in its
  // refusal of the next bytes, a round trip after they were sent.
  virtual bool may_still_receive() const = 0;

 protected:
  ~HalfOpen() = default;
};

// Of the peer, after a read has got kClosed.
inline bool may_still_receive(const Connection& connection) {
  const auto* half_open = dynamic_cast<const HalfOpen*>(&connection);
  return half_open != nullptr && half_open->may_still_receive();
}

}  // namespace kontiki::env
