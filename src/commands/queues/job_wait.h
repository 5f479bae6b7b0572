// `kontiki queue job wait`: waits for the end of a job, and prints its result.
#pragma once

#include "commands/terminal/shared.h"
#include "kafka_client/jobs/queue_jobs.h"

#include <cstdint>

namespace kontiki::commands {

struct JobWait {
  kafka_client::JobName name = {};
  std::int64_t timeout_ms = 0;  // 0: none
  bool json = false;
};

// kNotFound for an unknown job, kRefused for a job that has ended without its result, and kUnreachable after the timeout.
Outcome<void> wait_for_job(Io& io, Session& session, const kafka_client::Queue& queue, const JobWait& wait);

}  // namespace kontiki::commands
