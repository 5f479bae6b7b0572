// The APIs of this broker, as ApiVersions lists them, before and after a client has logged in.
#pragma once

#include "kafka/messages/api_versions.h"

#include <cstdint>

namespace kontiki::broker {

// `level`: metadata::Cluster::level().
std::int16_t newest_offered(const kafka::ApiInfo& api, std::uint32_t level);
kafka::ApiVersionsResponse api_versions(const kafka::ApiVersionsRequest& request, std::int16_t version,
                                        std::uint32_t level);

}  // namespace kontiki::broker
