// The features that a queue turns on when a job first asks for them, and the requests that it has to refuse. The leader, the
// gateway and the commands share these rules. Pure; an error is a sentence for the user. See docs/design/paths.md.
#pragma once

#include "metadata/command.h"
#include "metadata/settings/queue_rules.h"
#include "metadata/types.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::metadata {

enum class QueueFeature : std::uint8_t { kPriorities, kUniqueIds, kBatches };

// None if the header asks for no feature. The priority "normal" needs none.
std::optional<QueueFeature> feature_asked_by(std::string_view header, std::string_view value);
bool has_feature(const QueueRules& rules, QueueFeature feature);

// Nothing if the queue has the feature, or may turn it on.
std::optional<std::string> check_first_use(const QueueRules& rules, std::size_t partitions,
                                           QueueFeature feature);
// The same for a sender. Below kLevelOfFirstUse the leader may be a broker that would ignore the header.
std::optional<std::string> check_first_use(const QueueRules& rules, std::size_t partitions,
                                           QueueFeature feature, std::uint32_t level);
// Adds the feature's setting to a change of the queue. It applies only while the settings that allow it stay as they are.
void add_first_use(const Topic& queue, QueueFeature feature, SetTopicConfigs& change);

// Nothing if the queue gives a job so many tries.
std::optional<std::string> check_own_tries(const QueueRules& rules, std::int64_t tries);

}  // namespace kontiki::metadata
