// The versions of Kafka's requests that this client sends, and what a broker's list of versions says about it. Pure.
#pragma once

#include "kafka/api.h"
#include "kafka/messages/api_versions.h"

#include <cstdint>
#include <map>
#include <optional>

namespace kontiki::kafka_client {

using ServedVersions = std::map<kafka::ApiKey, kafka::VersionRange>;  // as a broker lists them in ApiVersions

// The newest version that this client and the broker have in common, if there is one. Without `served`, the broker is
// one of the gateway's own cluster. No broker has to list Kontiki's own requests.
std::optional<std::int16_t> version_for(kafka::ApiKey key, const std::optional<ServedVersions>& served);

// The feature level of a Kontiki of any release, or none for Kafka. Requires an answer of version 3 or later from a
// broker that serves those.
std::optional<std::uint32_t> kontiki_level_in(const kafka::ApiVersionsResponse& response);

}  // namespace kontiki::kafka_client
