// PartitionCopy: what a partition would be if its copy in a folder went on, with stand-ins for its holes.
#pragma once

#include "partition/partition.h"
#include "recovery/holes.h"
#include "recovery/log_source.h"
#include "recovery/report.h"

#include <optional>
#include <vector>

namespace kontiki::recovery {

struct PartitionCopy {
  // Reads the whole log.
  static Outcome<PartitionCopy> examine(LogSource source);

  // Its start may have moved past a hole that is too long for stand-ins, or whose messages the bucket has.
  LogSource source;
  Scan scan = {};
  std::optional<Lost> passed = {};                      // that hole
  std::vector<storage::SegmentFile> passed_files = {};  // the segments before it
  partition::Partition state{};                         // after the last entry
  Index unsure = {};                                    // the first entry that is not known to be committed
  Offset unsure_from{0};                                // its offset
};

// The beginnings of the transactions that are open.
std::vector<TransactionEvent> open_transactions(const Participation& known);

}  // namespace kontiki::recovery
