// The checker of `kontiki cluster health`, in both directions: a settled cluster has no finding that fails the command
// exactly if every partition takes and serves messages at full strength. A pure function.
#pragma once

#include "broker/cluster/health/reported_finding.h"

#include <string>
#include <vector>

namespace kontiki::sim {

// The state of a cluster, as an onlooker reads it from the replicas and the machines. Each text names one example.
struct HealthTruth {
  std::string outage = {};    // a log takes or serves nothing
  std::string weakness = {};  // a broker or a replica is missing
  bool has_wrong_clock = false;
};

// Empty, or what is wrong with the findings.
std::string check_health(const HealthTruth& truth, const std::vector<broker::ReportedFinding>& findings);

}  // namespace kontiki::sim
