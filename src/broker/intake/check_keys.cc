// A compacted topic takes only records with a key.

#include "broker/intake/checks.h"

#include <utility>

namespace kontiki::broker::intake {

std::optional<Refusal> check_keys(const OpenBatch& batch, const Arrival&, Facts&) {
  BadRecords bad;
  batch.for_each([&](const OpenBatch::Record& record) {
    if (!record.key)
      bad.add(record.offset_delta, kafka::ErrorCode::kInvalidRecord,
              "the topic is compacted, so every record needs a key: cleanup.policy says so");
  });
  return std::move(bad).refusal();
}

}  // namespace kontiki::broker::intake
