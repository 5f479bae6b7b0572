// A subscription refuses to start on a topic that would lose its events. These checks refuse the changes that would
// make such a topic later. Pure functions. The errors name no group, because the user may not be allowed to see it.
#pragma once

#include "broker/admin/admin_error.h"
#include "broker/shard/options.h"
#include "metadata/cluster.h"

#include <string>

namespace kontiki::broker {

// `after` holds the topic's settings after the change. A need that is unmet already stops no change.
AdminResult<void> check_needs_of_subscriptions(const metadata::Cluster& cluster, const metadata::Topic& topic,
                                               const metadata::Configs& after, CleanupPolicy default_policy);
// A topic of this name is about to become a queue, which takes the group of the same name.
AdminResult<void> check_no_subscription_named(const metadata::Cluster& cluster, const std::string& name);
// `set` holds new settings of brokers.
AdminResult<void> check_defaults_for_subscriptions(const metadata::Cluster& cluster,
                                                   const metadata::Configs& set);

}  // namespace kontiki::broker
