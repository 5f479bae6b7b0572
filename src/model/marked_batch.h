// A redriven event names its subscription in a header. That header counts only in some batches, because clients pass
// headers on. A restore cannot write a moved batch, so it marks its batches by an epoch that no coordinator hands out.
#pragma once

#include "model/record_batch.h"

#include <cstdint>

namespace kontiki {

inline constexpr std::int16_t kEpochOfRestoredRedrives = INT16_MAX;

inline bool has_restored_redrives(const RecordBatchView& batch) {
  return batch.producer_epoch() == kEpochOfRestoredRedrives && !batch.is_transactional();
}

}  // namespace kontiki
