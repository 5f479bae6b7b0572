// Waits for the ends of jobs, for the commands and the HTTP API alike.
#pragma once

#include "kafka/messages/await_jobs.h"
#include "kafka_client/client.h"

namespace kontiki::kafka_client {

// A new leader gets the request with the rest of its time. find_job() serves the offsets of the answer's `look_up`.
Task<kafka::AwaitJobsResponse> await_jobs(Client& client, kafka::AwaitJobsRequest request);

}  // namespace kontiki::kafka_client
