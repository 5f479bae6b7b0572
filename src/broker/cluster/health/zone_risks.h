// The findings about logs that the loss of one zone would stop. A pure function. See docs/design/health.md.
#pragma once

#include "broker/cluster/health/reported_finding.h"

#include <span>
#include <vector>

namespace kontiki::broker {

// At most one finding for the metadata's `voters`, and one for all partitions. None in fewer than three zones.
// `heals`: heal.after.ms is not 0.
std::vector<ReportedFinding> zone_risks(const metadata::Cluster& cluster, std::span<const NodeId> voters,
                                        bool heals);

}  // namespace kontiki::broker
