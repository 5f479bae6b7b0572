// Takes the names of topics that a user may not describe out of texts, settings and lists of groups. For the permits,
// and for the gateway's own view of the metadata. Used on the caller's shard.
#pragma once

#include "broker/api/permissions.h"

#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace kontiki::broker {

// No topic can have this name.
inline constexpr std::string_view kHiddenTopic = "(hidden)";

bool hides_topic(const Caller& caller, std::string_view topic);
// The group of a queue has the queue's name, and that of a topic's dead letters ends with the topic's.
bool is_group_of_hidden_topic(const Caller& caller, std::string_view group);
// Replaces such names in the value of a setting of the topic or group `owner`. dlq.OWNER tells nothing new, and stays.
std::string shown_setting(const Caller& caller, const std::string& owner, std::string_view setting,
                          std::string value);
// The reason to refuse a new value that has kHiddenTopic in the place of a topic.
std::optional<std::string> check_no_hidden_topic(std::string_view setting, std::string_view value);
// Replaces such names where they stand in quotes, in an ARN, or after "topic" or "queue". `known`: the user has named them.
void hide_topics_in_text(const Caller& caller, const std::set<std::string>& known, std::string& text);

}  // namespace kontiki::broker
