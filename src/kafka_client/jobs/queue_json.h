// A queue and its rules as JSON, the same for `kontiki queue --json` and the HTTP API. Pure.
#pragma once

#include "kafka_client/jobs/queues.h"
#include "records/json_fields.h"

namespace kontiki::kafka_client {

// Its name and its rules.
records::json::object queue_json(const Queue& queue);
records::json::object queue_json(const Queue& queue, const JobCounts& counts);
records::json::object queue_json(const QueueReport& report);

// The names of the rules, with blanks between them.
std::string queue_rule_fields();
// The rules that `body` names, for QueueChange::rules. A null means "no limit" or "none", as in the answers. A bad value sets
// the error of `fields`, which reads `body`.
SettingChanges queue_rules_in(const records::json::object& body, const records::JsonFields& fields);

}  // namespace kontiki::kafka_client
