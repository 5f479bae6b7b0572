// The rules for the settings of SQS that depend on the cluster. A pure function for the proposer.
#pragma once

#include "metadata/cluster.h"

#include <optional>
#include <string>

namespace kontiki::metadata {

// Nothing if the cluster's level has these settings of the topic, and sqs.redrive.sources holds for its dead letters and for
// those that it gets. An error is a sentence for the user.
std::optional<std::string> check_sqs_configs(const Cluster& cluster, const std::string& topic,
                                             const Configs& set);

}  // namespace kontiki::metadata
