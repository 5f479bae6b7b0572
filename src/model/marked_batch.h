// A redriven event names its subscription in a header, and a redriven job has its steps in one. These count only in some
// batches, because clients pass headers on. A restore cannot write a moved batch, so it marks its batches by an epoch
// that no coordinator hands out.
#pragma once

#include "model/record_batch.h"

#include <cstdint>

namespace kontiki {

inline constexpr std::int16_t kEpochOfRestoredRedrives = INT16_MAX;

// No client may use a negative epoch.
inline bool is_written_by_broker(const RecordBatchView& batch) {
  return batch.producer_id().value >= 0 && batch.producer_epoch() < 0;
}

inline bool has_restored_redrives(const RecordBatchView& batch) {
  return batch.producer_epoch() == kEpochOfRestoredRedrives && !batch.is_transactional();
}

}  // namespace kontiki
