// The checks of a topic's tiering that depend on the broker that takes the request. Pure functions.
#pragma once

#include "broker/admin/admin_error.h"
#include "broker/shard/options.h"
#include "metadata/cluster.h"

#include <string>
#include <vector>

namespace kontiki::broker {

// A new topic has no settings before.
AdminResult<void> check_tiering_here(const metadata::Cluster& cluster, const BrokerOptions& options,
                                     const metadata::Configs& before, const metadata::Configs& after);

// Refuses a new local.retention.* above the limit of the whole topic, which would delete the messages sooner. A change of that
// limit itself is obeyed.
AdminResult<void> check_local_limits(const BrokerOptions& options, const metadata::Configs& before,
                                     const metadata::Configs& after);

// Takes out of a mirror's change what its copy cannot have, and names those settings in `left_out`.
void leave_out_unfit_tiering(const metadata::Cluster& cluster, const BrokerOptions& options,
                             const metadata::Configs& present, metadata::ChangeCopy& command,
                             std::vector<std::string>& left_out);

}  // namespace kontiki::broker
