// The APIs of this broker, as ApiVersions lists them, before and after a client has logged in.
#pragma once

#include "kafka/messages/api_versions.h"

#include <cstdint>

namespace kontiki::broker {

// `level` is metadata::Cluster::level(). Our own clients read it from the epoch of the finalized features.
kafka::ApiVersionsResponse api_versions(const kafka::ApiVersionsRequest& request, std::int16_t version,
                                        std::uint32_t level);

}  // namespace kontiki::broker
