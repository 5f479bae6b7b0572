// Dialer: makes the connections of a Client. The gateway dials through its own broker, and a command over the network.
#pragma once

#include "remote/link.h"

#include <cstdint>
#include <memory>

namespace kontiki::remote {

class Dialer {
 public:
  virtual ~Dialer() = default;

  // The broker for requests that any broker takes.
  virtual std::int32_t home() const = 0;
  // A new connection, on which the client is logged in.
  virtual Task<std::unique_ptr<Link>> dial(std::int32_t node) = 0;
  // The home broker has not answered a request for metadata. Returns `problem`, with the cause if the dialer knows it.
  virtual Task<Problem> explain(Problem problem) = 0;
};

}  // namespace kontiki::remote
