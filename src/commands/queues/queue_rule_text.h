// The rules of a queue as people write them in flags, and read them in `kontiki queue describe`. Pure.
#pragma once

#include "base/result.h"
#include "kafka_client/jobs/queues.h"
#include "metadata/settings/queue_configs.h"

#include <string>

namespace kontiki::commands {

// The settings that the flag of `rule` chooses with the value `text`. The error is the end of a sentence that begins with the
// flag. Requires a rule that is not a switch.
Result<kafka_client::SettingChanges, std::string> parse_rule(const metadata::QueueRule& rule,
                                                             const std::string& text);

// False for a rule that is off, as it is by default, and for one that the line of another rule includes.
bool is_worth_showing(const metadata::QueueRule& rule, const metadata::QueueRules& rules);
std::string rule_label(const metadata::QueueRule& rule);  // "unique for"
// Requires rule.has_field().
std::string rule_text(const metadata::QueueRule& rule, const kafka_client::Queue& queue);
// The rule of a new queue.
std::string initial_text(const metadata::QueueRule& rule);

}  // namespace kontiki::commands
