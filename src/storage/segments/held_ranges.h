// Finds out which indexes held segments have, when no state names them. No index file is synced, so a power loss may have
// taken the footer that tells it. Changes no file. Blocking.
#pragma once

#include "env/disk.h"
#include "storage/segments/segment_walk.h"
#include "storage/store_types.h"

#include <string>
#include <vector>

namespace kontiki::storage {

// `files` are all segments of the log's folder. Their entries tell the first index and the footer that they lack.
// A copy that may be unfinished gets no footer. Returns the end of the last sound entry in a finished copy.
Result<LogStart, Error> find_held_ranges(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                                         std::vector<SegmentFile>& files);

// The end of the last of these files before `index` that is no copy. It is the empty start if there is none.
LogStart end_before(const std::vector<SegmentFile>& files, Index index);

}  // namespace kontiki::storage
