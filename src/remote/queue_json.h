// A queue as JSON, the same for `kontiki queue --json` and the HTTP API. Pure.
#pragma once

#include "records/json_fields.h"
#include "remote/queues.h"

namespace kontiki::remote {

// Its name and its rules.
records::json::object queue_json(const Queue& queue);
records::json::object queue_json(const Queue& queue, const JobCounts& counts);
records::json::object queue_json(const QueueReport& report);

}  // namespace kontiki::remote
