// The history of a job, as commands and HTTP show it. Pure.
#pragma once

#include "kafka/messages/list_jobs.h"
#include "model/job_history.h"

#include <string_view>

namespace kontiki::kafka_client {

// Reads what history_text() writes. Any client can write a dead letter, so other text gives a history without tries.
JobHistory parse_history(std::string_view text);
// The history is also incomplete if it does not explain the job's count of deliveries.
JobHistory history_of(const kafka::ListJobsResponse::Job& job);

}  // namespace kontiki::kafka_client
