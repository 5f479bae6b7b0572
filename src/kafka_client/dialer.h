// Dialer: makes the connections of a Client. The gateway dials through its own broker, and a command over the network.
#pragma once

#include "kafka_client/link.h"

#include <cstdint>
#include <memory>

namespace kontiki::kafka_client {

// In place of a broker's id: a broker that the dialer chooses.
inline constexpr std::int32_t kAnyBroker = -1;

class Dialer {
 public:
  virtual ~Dialer() = default;

  // The broker for requests that any broker takes.
  virtual std::int32_t home() const { return kAnyBroker; }
  // For messages. Empty if only the brokers know it, from a token or a certificate.
  virtual std::string_view user() const { return {}; }
  // The home broker has failed. True if the next connection to kAnyBroker prefers another one.
  virtual bool change_home() { return false; }
  // Whether the loop rests at times, as that of a command does. A connection that was closed meanwhile looks open.
  virtual bool has_resting_loop() const { return false; }
  // A new connection, on which the client is logged in.
  virtual Task<std::unique_ptr<Link>> dial(std::int32_t node) = 0;
  // An answer has named the address of a broker.
  virtual void learn(std::int32_t, const env::Address&) {}
  // The home broker has not answered a request for metadata. Returns `problem`, with the cause if the dialer knows it.
  virtual Task<Problem> explain(Problem problem) { co_return problem; }
};

}  // namespace kontiki::kafka_client
