// Lets a record ask its queue for a feature. The leader decides. The gateway applies the same rules first, because the
// other partitions would store their parts of a refused request.
#pragma once

#include "gateway/cluster/clients.h"
#include "metadata/first_use.h"
#include "model/record_headers.h"

#include <optional>
#include <string>

namespace kontiki::gateway {

// The reason why the topic would not obey the feature, or nothing. Requires `to.settings`.
std::optional<std::string> objection_to_feature(const TopicToWrite& to, metadata::QueueFeature feature);
// Only a record with a token turns a feature on. Takes a record without one, after objection_to_feature() has passed.
void ask_for_feature(const TopicToWrite& to, metadata::QueueFeature feature, NewRecord& record);

}  // namespace kontiki::gateway
