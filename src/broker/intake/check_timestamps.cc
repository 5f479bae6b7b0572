// A topic takes only timestamps within its message.timestamp.before.max.ms and message.timestamp.after.max.ms.

#include "broker/intake/checks.h"

#include <utility>

namespace kontiki::broker::intake {

std::optional<Refusal> check_timestamps(const OpenBatch& batch, const Arrival& arrival, Facts& facts) {
  const auto objection = [&](std::int64_t timestamp_ms) {
    return arrival.partition.objection_to_time(batch.header(), timestamp_ms, arrival.now_ms);
  };
  if (facts.times && !objection(facts.times->oldest) && !objection(facts.times->newest)) return std::nullopt;
  BadRecords bad;
  batch.for_each([&](const OpenBatch::Record& record) {
    if (auto mistake = objection(record.timestamp))
      bad.add(record.offset_delta, kafka::ErrorCode::kInvalidTimestamp, std::move(mistake));
  });
  return std::move(bad).refusal();
}

}  // namespace kontiki::broker::intake
