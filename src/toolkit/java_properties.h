// The settings that the client.properties of Kafka's Java tools has, and that librdkafka names otherwise. One thread.
#pragma once

#include "base/result.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kontiki::toolkit {

inline constexpr std::string_view kJaasKey = "sasl.jaas.config";

using LibrarySettings = std::vector<std::pair<std::string, std::string>>;
// The settings of librdkafka that do the same; none for one that means nothing to a command. Other keys stay as they are.
// An error is the end of a sentence that begins with the key.
Result<LibrarySettings, std::string> from_java(const std::string& key, const std::string& value);

}  // namespace kontiki::toolkit
