// Consumers stop for good at a batch that they cannot read.

#include "broker/intake/checks.h"

#include <algorithm>
#include <limits>

namespace kontiki::broker::intake {

std::optional<Refusal> check_structure(const OpenBatch& batch, const Arrival&, Facts& facts) {
  RecordBatchView::Times times{.oldest = std::numeric_limits<std::int64_t>::max(),
                               .newest = std::numeric_limits<std::int64_t>::min()};
  std::int32_t in_order = 0;
  const bool parses = batch.try_each([&](const OpenBatch::Record& record) {
    if (record.offset_delta != in_order) return false;
    ++in_order;
    if (record.timestamp != -1)
      times = {std::min(times.oldest, record.timestamp), std::max(times.newest, record.timestamp)};
    return true;
  });
  if (!parses || in_order != batch.header().record_count())
    return Refusal{kafka::ErrorCode::kInvalidRecord, "the compressed records cannot be read"};
  if (times.oldest <= times.newest) facts.times = times;
  return std::nullopt;
}

}  // namespace kontiki::broker::intake
