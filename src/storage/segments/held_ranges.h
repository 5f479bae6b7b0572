// Finds out from their entries which indexes held segments have, when no state names them. No index file is synced, so
// a power loss may have taken the footer that tells it. Changes no file. Blocking.
#pragma once

#include "env/disk.h"
#include "storage/segments/segment_walk.h"
#include "storage/store_types.h"

#include <string>
#include <vector>

namespace kontiki::storage {

// `files` are all segments of the log's folder. Those up to `start` get the first index and the footer's index that they
// lack. A copy gets none if older files have all its entries up to `start`, since it may be unfinished.
// Returns the last index of a finished copy that reaches beyond `start`, or else `start`.
Result<Index, Error> find_held_ranges(env::Disk& disk, const std::string& wal_dir, LogId log_id, Index start,
                                      std::vector<SegmentFile>& files);

}  // namespace kontiki::storage
