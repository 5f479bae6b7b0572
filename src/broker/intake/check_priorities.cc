// A queue with priorities takes only jobs whose header names a level.

#include "broker/intake/checks.h"
#include "kafka/job_headers.h"

#include <utility>

namespace kontiki::broker::intake {

std::optional<Refusal> check_priorities(const OpenBatch& batch, const Arrival&, Facts&) {
  BadRecords bad;
  batch.for_each([&](const OpenBatch::Record& record) {
    if (auto mistake = kafka::mistake_in_priority(record))
      bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord, std::move(mistake));
  });
  return std::move(bad).refusal();
}

}  // namespace kontiki::broker::intake
