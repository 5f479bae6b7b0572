// Recovery: what `kontiki recover` changes in the metadata of stopped brokers. It is no command: all survivors get the
// resulting state as a snapshot. A value.
#pragma once

#include "base/uuid.h"
#include "model/ids.h"

#include <cstdint>
#include <vector>

namespace kontiki::metadata {

struct Recovery {
  // The partition has only this replica. A reassignment brings back as many as it had.
  struct Kept {
    LogId log_id;
    NodeId keeper;
    std::uint64_t epoch = 0;  // of its configuration
    Term term;                // in which that begins
  };

  Uuid cluster_id = {};    // zero: it stays
  LogId next_log_id = {};  // at least
  std::int64_t skipped_producer_ids = 0;
  std::vector<Kept> kept = {};
  std::vector<NodeId> survivors = {};
};

}  // namespace kontiki::metadata
