// Finds out from the files of a log where its segments begin and end, when its newest state may be lost. A start
// deletes all that the state does not name, and the lost state may have named more. Changes no file. Blocking.
#pragma once

#include "env/disk.h"
#include "storage/segments/segment_walk.h"
#include "storage/store_types.h"
#include "storage/wal/wal_format.h"

#include <functional>
#include <string>
#include <vector>

namespace kontiki::storage {

// `state` is the newest one that is known. `reach_of` gives the last entry that the write-ahead log has without a gap
// behind such an end. `may_hold`: the log may have held segments. Returns the segments of which `state` now names bytes that may not be synced.
Result<std::vector<std::string>, Error> follow_segment_files(
    env::Disk& disk, const std::string& wal_dir, const std::string& folder, LogId log_id,
    const std::function<Index(const SegmentsEnd&)>& reach_of, bool may_hold, LogState& state);

// This is the last step of follow_segment_files(). It moves only the end of `state`.
Result<std::vector<std::string>, Error> follow_segments_end(
    env::Disk& disk, const std::string& wal_dir, LogId log_id, const std::vector<SegmentFile>& files,
    const std::function<Index(const SegmentsEnd&)>& reach_of, LogState& state);

// For a log that may have begun anew since `state`. If it has a segment below the start that `state` does not hold, the
// start and the end belong to its former life. Both are then reset, and follow_segment_files() finds them.
Result<void, Error> forget_former_start(env::Disk& disk, const std::string& folder, LogId log_id,
                                        LogState& state);

}  // namespace kontiki::storage
