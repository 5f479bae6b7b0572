// LogSource: all sound parts of one log in the folder of a stopped broker, also those that the broker has set aside.
// Reads, and changes nothing. Blocking.
#pragma once

#include "env/disk.h"
#include "multiraft/configuration_codec.h"
#include "recovery/problem.h"
#include "storage/repair/salvage.h"
#include "storage/segments/segment_walk.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::recovery {

// One shard's store, as a salvage would leave it. `found.remains` also has those of earlier salvages.
struct Shard {
  std::string dir;
  storage::FoundStore found;

  std::string folder_of(LogId log_id) const { return dir + "/groups/" + std::to_string(log_id.value); }
  std::string damaged_folder_of(LogId log_id) const {
    return dir + "/damaged/" + std::to_string(log_id.value);
  }
};

// The entry can stand behind `last`, directly or after a hole.
inline bool fits_behind(const LogStart& last, const EntryHeader& header) {
  if (header.index <= last.index || header.term < last.term) return false;
  return header.index == last.index + 1 ? header.base_offset == last.next_offset
                                        : header.base_offset >= last.next_offset;
}

struct LogSource {
  using Visitor = std::function<void(const Entry&, bool is_kept)>;
  struct Snapshot {
    Index applied;
    multiraft::SavedState saved;
  };

  // `is_alone`: the log has no other replica, so nobody has ever replaced an entry of it. A log that the shard
  // lacks is empty and in doubt.
  static Outcome<LogSource> open(env::Disk& disk, const Shard& shard, LogId log_id, bool is_alone);
  // Visits the sound and the borrowed entries from `from` on, in rising order.
  Outcome<void> walk(Index from, const Visitor& visit) const;
  // The last entry that is there, or that the state says was there.
  LogStart last() const {
    return entries.empty() ? state.end.last : storage::FoundLog::end_of(entries.back().header);
  }
  Index surely_committed() const { return std::max(state.end.last.index, has_notes ? committed : Index(0)); }
  bool lacks_state() const { return (snapshot ? snapshot->applied : Index(0)) < state.start.index; }
  std::string wal_dir() const { return store_dir + "/wal"; }

  env::Disk* disk = nullptr;
  LogId log_id = {};
  std::string store_dir = {};
  std::string folder = {};  // of its segments and its snapshot
  bool is_alone = false;
  storage::LogState state = {};
  std::vector<storage::SegmentFile> segments = {};  // between the start and the end of `state`
  std::vector<Entry> entries = {};                  // behind that end; rising, perhaps with gaps
  std::vector<Entry> borrowed = {};                 // from other survivors, for the holes; rising
  std::vector<Entry> doubles = {};                  // as in FoundLog; walk() leaves them out
  Index committed = {};
  bool has_notes = false;        // without them, `committed` is a guess
  Offset known_end = kNoOffset;  // as in Copy
  std::optional<Snapshot> snapshot = {};
  // These segments are too short, by their first indexes. A cut in the hole behind a kept entry costs no entry.
  std::set<Index> cut = {};
};

}  // namespace kontiki::recovery
