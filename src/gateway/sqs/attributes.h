// The attributes of a queue as settings of its topic, and back. Pure.
#pragma once

#include "gateway/sqs/queue.h"

#include <cstdint>
#include <string_view>

namespace kontiki::gateway::sqs {

// The settings that these attributes stand for. They name a dead-letter queue without checking it.
Outcome<SettingChanges> settings_for(const json::object& attributes, bool is_fifo, const Terms& terms = {});
// The settings of a new queue, of which `given` are those of its attributes.
SettingChanges settings_of_new_queue(SettingChanges given, bool is_fifo, std::int64_t now_ms);
// All attributes but the counts.
json::object attributes_of(const Queue& queue, std::string_view region);
// Whether SQS has an attribute of this name. A queue need not have a value for it.
bool is_attribute_name(std::string_view name);

}  // namespace kontiki::gateway::sqs
