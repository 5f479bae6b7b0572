// A job as a take shows it: the fields of records::to_json(), its try, its level and its receipt. Pure.
#pragma once

#include "kafka_client/taking/job.h"

#include <string>

namespace kontiki::gateway {

// It builds no json::object, which would cost more than all other work on a job of a large take.
void append_job_json(std::string& text, const kafka_client::Job& job);

}  // namespace kontiki::gateway
