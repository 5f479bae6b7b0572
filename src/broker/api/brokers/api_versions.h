// The APIs of this broker, as ApiVersions lists them, before and after a client has logged in.
#pragma once

#include "kafka/header.h"
#include "kafka/messages/api_versions.h"

#include <cstdint>

namespace kontiki::broker {

// `level`: metadata::Cluster::level().
std::int16_t newest_offered(const kafka::ApiInfo& api, std::uint32_t level);
kafka::ApiVersionsResponse api_versions(const kafka::ApiVersionsRequest& request, std::int16_t version,
                                        std::uint32_t level);

// Whether the connection has to end before this request, so that its client asks for the versions again. A client keeps
// versions for each connection, but features for the cluster. Once a newer connection has shown it transaction.version 2,
// it no longer adds its partitions, although it sends the old versions here.
bool needs_newer_versions(const kafka::RequestHeader& header, const Slice& body, std::uint32_t told_level,
                          std::uint32_t level);

}  // namespace kontiki::broker
