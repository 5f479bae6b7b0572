// Makes a keeper's copy of a partition fit to go on: stand-ins fill its holes, it skips offsets, and the keeper is its
// only voter. Only the segments with a hole are written anew.
#pragma once

#include "recovery/plan.h"
#include "storage/file_swap.h"
#include "storage/repair/salvage.h"

#include <string>

namespace kontiki::recovery {

// Adds the files for `folder` to `swap`, and returns the log for the write-ahead log.
Outcome<storage::FoundLog> rewrite_partition(LogSource source, const Plan& plan, const Forced& forced,
                                             const std::string& folder, storage::FileSwap& swap);

// Adds a snapshot file for `folder` to `swap`.
void add_snapshot(LogId log_id, const LogSource::Snapshot& snapshot, const std::string& folder,
                  storage::FileSwap& swap);

}  // namespace kontiki::recovery
