// Finds a ServerKey by any of its names, and decides between several values for one key. Pure functions.
#pragma once

#include "server/server_keys.h"

#include <optional>
#include <string>
#include <string_view>

namespace kontiki::server {

inline constexpr std::string_view kVariablePrefix = "KONTIKI_";

struct NamedKey {
  const ServerKey& key;
  const Spelling& spelling;
};

// `written` is "node-id" in the file, "KONTIKI_NODE_ID" in the environment, and "--node-id" as a flag.
std::optional<NamedKey> find_key(std::string_view written, Source source);
// " (did you mean 'node-id'?)", or nothing if no name is close.
std::string key_suggestion(std::string_view written, Source source);

// Sets the value. Sources are applied lowest first. Within one source, the spelling with the finest unit wins, as in Kafka.
ConfigResult apply_value(const NamedKey& named, const std::string& text, Source source, ServerConfig& config);

}  // namespace kontiki::server
