// The health of the cluster, as `kontiki cluster health`, the console and the metrics show it. See docs/design/health.md.
// Used on shard 0.
#pragma once

#include "broker/cluster/health/reported_finding.h"
#include "broker/cluster/peer_call.h"

#include <functional>
#include <vector>

namespace kontiki::broker {

using HealthDone = std::move_only_function<void(std::vector<ReportedFinding>)>;

// Asks the brokers for their status, and lets the one that reaches most of them judge. `done` gets the findings, the worst
// first, after three seconds at most.
void ask_health(ShardContext& first, HealthDone done);

// Asks for the judgement of that broker itself.
struct HealthCall : NoFields {
  static constexpr PeerCall kKind = PeerCall::kHealth;
  using Answer = std::vector<ReportedFinding>;
};
void serve(ShardContext& at, HealthCall call, CallDone<HealthCall> done);

}  // namespace kontiki::broker
