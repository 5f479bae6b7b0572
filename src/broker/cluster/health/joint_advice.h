// The part that raises a finding knows only its own fault. This function makes the advice of all findings agree. Pure.
#pragma once

#include "broker/cluster/health/reported_finding.h"

#include <set>
#include <vector>

namespace kontiki::broker {

// `abandoned`: the brokers whose folders `kontiki recover` has retired.
void reconcile_advice(std::vector<ReportedFinding>& findings, const std::set<NodeId>& abandoned);

}  // namespace kontiki::broker
