// The finding about topics that `kontiki restore` has begun, and not finished. A pure function.
#pragma once

#include "broker/cluster/health/reported_finding.h"

#include <optional>

namespace kontiki::broker {

std::optional<ReportedFinding> unfinished_restores(const metadata::Cluster& cluster);

}  // namespace kontiki::broker
