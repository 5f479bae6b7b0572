// The findings as one user sees them, for DescribeCluster and the console. Used on the caller's shard.
#pragma once

#include "broker/api/permissions.h"
#include "broker/cluster/health/reported_finding.h"
#include "kafka/messages/describe_cluster.h"

#include <vector>

namespace kontiki::broker {

// Hides the topics that the user may not describe. Warnings and notes need the right to describe the cluster.
std::vector<kafka::DescribeClusterResponse::Finding> shown_findings(std::vector<ReportedFinding> findings,
                                                                    const CallerRef& caller);

}  // namespace kontiki::broker
