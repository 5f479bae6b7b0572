// The finding about partitions that a grown cluster still has on its first brokers only. A pure function. See
// docs/design/health.md.
#pragma once

#include "broker/cluster/health/reported_finding.h"

#include <optional>

namespace kontiki::broker {

// None in a cluster that was founded with three brokers. There, fewer replicas were somebody's choice.
std::optional<ReportedFinding> few_replicas(const metadata::Cluster& cluster);

}  // namespace kontiki::broker
