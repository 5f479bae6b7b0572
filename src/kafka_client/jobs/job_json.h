// Jobs and the figures of a queue as JSON, the same for `kontiki queue --json` and the HTTP API. Pure.
#pragma once

#include "kafka_client/jobs/job_selection.h"
#include "model/job_batch_headers.h"
#include "records/json_fields.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

// Bytes that are not UTF-8 are shown in hexadecimal.
std::string text_or_hex(std::string_view bytes);
// "delay", "backoff", "key", "key-limit", "transaction" or "batch"; empty unless the job waits.
std::string_view why_text(const QueueJob& job);
// Such as "high"; empty unless the queue has priorities.
std::string_view priority_text(const Queue& queue, const QueueJob& job);
// The result points into the job.
JobBatchFields batch_fields_of(const Queue& queue, const QueueJob& job);
// "accepted", "cancelled", "dropped", "redriven-or-dropped" (of a dead letter), or empty.
std::string_view outcome_text(const QueueJob& job);

inline constexpr std::size_t kShownErrorsMax = 100;

records::json::object tally_json(const JobTally& tally);
records::json::object sweep_json(const JobSweep& sweep);
records::json::object job_json(const Queue& queue, const QueueJob& job, std::int64_t now_ms);
records::json::object steered_json(const SteeredJobs& steered);
records::json::object stats_json(const Queue& queue, const QueueStats& stats);
records::json::object keys_json(const QueueKeys& keys);

}  // namespace kontiki::kafka_client
