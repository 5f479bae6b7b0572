// A broker that has no room for a connection closes it. Kafka's protocol has no way to say why, so only Kontiki's own
// commands are told first: their ApiVersions request gets THROTTLING_QUOTA_EXCEEDED.
#pragma once

#include "broker/shard/deadlines.h"
#include "env/network.h"

#include <memory>

namespace kontiki::broker {

// Holds the connection for half a second at most. Both arguments are of the calling shard.
void tell_turned_away(Deadlines& deadlines, std::unique_ptr<env::Connection> connection);

}  // namespace kontiki::broker
