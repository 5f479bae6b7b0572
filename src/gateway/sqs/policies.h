// The attributes of a queue for redrives, access and encryption. Each is stored as it was written, beside the settings that
// have its effect. Those for access and encryption have none. Pure.
#pragma once

#include "gateway/sqs/queue.h"

#include <string>
#include <string_view>

namespace kontiki::gateway::sqs {

bool is_policy_attribute(std::string_view name);
// Adds the settings that such an attribute stands for. An empty value removes the attribute.
Outcome<> add_policy_attribute(std::string_view name, std::string_view value, const Terms& terms,
                               SettingChanges& settings);
void show_policy_attributes(const Queue& queue, std::string_view region, json::object& attributes);
// Whether two values of any setting ask for the same.
bool mean_the_same(std::string_view setting, std::string_view one, std::string_view other);
// The names of the attributes that ask for something and have no effect, with commas between them.
std::string unenforced_attributes(const metadata::Configs& configs);

}  // namespace kontiki::gateway::sqs
