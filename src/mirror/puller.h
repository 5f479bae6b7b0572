// Puller: the part of a broker that copies from the sources of the cluster's mirrors. It is a Kafka client of both clusters:
// docs/design/backup.md.
//
// Owned by the composition root. It begins by itself, and everything runs on its executor. Make it after the broker, and
// destroy it before the broker, while no executor runs.
#pragma once

#include "env/clock.h"
#include "env/network.h"
#include "mirror/options.h"

#include <memory>

namespace kontiki::broker {
class Broker;
}

namespace kontiki::mirror {

class Puller {
 public:
  // `sources` is a network without TLS. `peers` is the network of the brokers.
  Puller(env::Executor& executor, const env::Clock& clock, env::Network& sources, env::Network& peers,
         broker::Broker& broker, Options options = {});
  ~Puller();

 private:
  class Parts;
  std::shared_ptr<Parts> parts_;  // tasks that are posted hold it weakly
};

}  // namespace kontiki::mirror
