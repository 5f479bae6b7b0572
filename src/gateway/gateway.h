// Gateway: the console and the HTTP API. It is a Kafka client inside the broker's process: docs/design/gateway.md.
//
// Owned by the composition root; everything runs on the executor of the HTTP server. Destroy it before the broker, while
// no executor runs.
#pragma once

#include "env/clock.h"
#include "env/network.h"
#include "gateway/calls/options.h"
#include "http/exchange.h"
#include "http/server.h"

#include <memory>

namespace kontiki::broker {
class Broker;
}

namespace kontiki::gateway {

class Gateway {
 public:
  // `peers` is the network of the brokers. `others` gets the requests that are not the gateway's.
  Gateway(env::Executor& executor, const env::Clock& clock, env::Network& peers, Options options,
          http::Serve others);
  ~Gateway();

  // The broker has begun. From any thread, once.
  void open(broker::Broker& broker);
  // The v2 consumers commit and leave their groups, and the takes under way end; the broker must still serve. That gets three
  // seconds, and the answers that `server` is sending get twenty. Then `done` runs on the gateway's executor. From any thread, once.
  void stop(const http::Server& server, env::Task done);
  void serve(const http::Request& request, http::Exchange exchange);

 private:
  class Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace kontiki::gateway
