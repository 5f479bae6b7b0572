// The Taker of a request. Everything behind the API reads its fields, and takes the member id only as a name.
#pragma once

#include "kafka/error.h"
#include "kafka/messages/settle_jobs.h"
#include "metadata/cluster.h"
#include "model/taker.h"

#include <string_view>

namespace kontiki::broker {

bool stores_takers(const metadata::Cluster& cluster);

// INVALID_REQUEST: a field is out of bounds. UNSUPPORTED_VERSION: the cluster cannot store a taker yet.
kafka::ErrorCode check_taker(const metadata::Cluster& cluster, const kafka::SentTaker& sent);
// Of a take or a verdict that has passed check_taker().
Taker taker_of(std::string_view member, const kafka::SentTaker& sent);
// Of a share consumer, which chooses its own member id.
Taker taker_of_consumer(const metadata::Cluster& cluster, std::string_view member);

}  // namespace kontiki::broker
