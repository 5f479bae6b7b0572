// Refuses to delete a topic, or its oldest messages, while that would take unfinished jobs, open dead letters or
// messages that wait for their time. The commands and the HTTP API ask here unless the user forces the deletion.
// Arguments outlive the Tasks.
#pragma once

#include "kafka_client/offsets.h"

#include <span>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

inline constexpr std::string_view kForceAdvice = "To delete them too, add --force, or ?force=true over HTTP.";

// Both refuse with Code::kConflict, and also fail if the work cannot be counted. They leave it to the deletion to
// report a missing topic.
// A deletion is also refused if it parts a queue from its dead letters. The topics of `together` go as well.
Task<> refuse_loss_by_deletion(Client& client, const std::string& topic,
                               std::span<const std::string> together = {});
// The messages before `ends` are about to go.
Task<> refuse_loss_by_trim(Client& client, const std::string& topic, const Offsets& ends);
// The group is about to be deleted. It refuses likewise if that is a subscription with unfinished events.
Task<> refuse_loss_of_events(Client& client, const std::string& group);

}  // namespace kontiki::kafka_client
