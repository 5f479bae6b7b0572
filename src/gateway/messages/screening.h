// Finds the records that a topic can never take, before any is sent. A broker refuses a whole batch for one of them. Pure.
#pragma once

#include "metadata/settings/topic_configs.h"
#include "model/record_headers.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::gateway {

// Whether a record of so many bytes is below the topic's limit, however it is framed.
bool surely_fits(const metadata::TopicSettings& topic, std::size_t record_bytes);
// Both return the end of a sentence about the record, or nothing if the topic takes it.
std::optional<std::string> objection_to_size(const metadata::TopicSettings& topic, const NewRecord& record);
std::optional<std::string> objection_to_fields(const metadata::TopicSettings& topic, bool has_key,
                                               std::int64_t timestamp_ms, std::int64_t now_ms);

}  // namespace kontiki::gateway
