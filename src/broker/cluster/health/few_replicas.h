// The finding about partitions that a grown cluster still has on its first brokers only. Pure functions. See
// docs/design/repair.md.
#pragma once

#include "broker/cluster/health/reported_finding.h"
#include "broker/shard/options.h"
#include "metadata/placement/growth.h"

#include <optional>

namespace kontiki::broker {

metadata::GrowthRule growth_rule_of(const BrokerOptions& options);

// It lasts until the new replicas are complete. A number of replicas that somebody chose is no finding.
std::optional<ReportedFinding> few_replicas(const metadata::Cluster& cluster, metadata::GrowthRule rule,
                                            bool heals);

}  // namespace kontiki::broker
