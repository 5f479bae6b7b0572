// The versions of Kafka's requests that this client sends. Pure.
#pragma once

#include "kafka/api.h"

#include <cstdint>
#include <map>
#include <optional>

namespace kontiki::kafka_client {

using ServedVersions = std::map<kafka::ApiKey, kafka::VersionRange>;  // as a broker lists them in ApiVersions

// The newest version that this client and the broker have in common, if there is one. Without `served`, the broker is
// one of the gateway's own cluster. No broker has to list Kontiki's own requests.
std::optional<std::int16_t> version_for(kafka::ApiKey key, const std::optional<ServedVersions>& served);

}  // namespace kontiki::kafka_client
