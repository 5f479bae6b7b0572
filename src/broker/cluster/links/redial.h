// Links that stand outlive an expired certificate, a new rule of a firewall and a failing name service. A restart does not.
// So `kontiki cluster drain` lets the brokers make new connections first. Used on shard 0.
#pragma once

#include "broker/cluster/health/health.h"

namespace kontiki::broker {

// If `subject` is this broker, it connects to each broker that it reaches. Otherwise it connects to `subject`. `done` gets a
// finding for a connection that fails, after three seconds at most.
void redial(ShardContext& first, NodeId subject, HealthDone done);

}  // namespace kontiki::broker
