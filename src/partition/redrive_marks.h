// Tells the batches in which a record may be meant for one share group only. Pure.
#pragma once

#include "model/marked_batch.h"
#include "partition/moves.h"

namespace kontiki::partition {

inline bool may_name_groups(const RecordBatchView& batch) {
  return move_number(batch) || has_restored_redrives(batch);
}

}  // namespace kontiki::partition
