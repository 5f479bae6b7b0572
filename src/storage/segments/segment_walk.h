// Reads the sound entries of segments that may be damaged anywhere, and writes them to new ones, without an open
// Store. For the salvage of a write-ahead log, and for `kontiki recover`. Blocking.
#pragma once

#include "env/disk.h"
#include "model/entry.h"
#include "storage/file_swap.h"
#include "storage/segments/segment_format.h"
#include "storage/store_types.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::storage {

struct SegmentFile {
  Index first;
  std::string path = {};
  std::string index_path = {};
  std::optional<SegmentHeader> header = {};  // none: it is damaged
  std::optional<IndexEntry> footer = {};     // of its index, if it is sealed
  std::uint64_t number = 0;                  // as in HeldFile
  std::optional<Offset> first_offset = {};   // by its header, or else by its index
  // A missing file has no bytes.
  std::uint64_t bytes = 0;
  // Only find_held_ranges() sets these two. A damaged end lies behind a footer that it has made from the entries.
  bool has_damaged_end = false;
  bool is_finished_copy = false;

  bool is_compacted() const { return header && header->version == kCompactedVersion; }
  // This is false for every index if the file's range is not known.
  bool has(Index index) const {
    return footer && first != Index(0) && first <= index && index <= footer->index;
  }
};
// A file that is missing has no header.
Result<SegmentFile, Error> open_segment_file(env::Disk& disk, const std::string& folder, LogId log_id,
                                             Index first, std::uint64_t number);
// The numbers of the segments among the names of a log's folder, rising. The index of a missing file still names its
// segment.
std::set<std::uint64_t> segment_numbers(const std::vector<std::string>& names, bool are_held = false);
// The segments in the folder of a log, by these numbers. A missing folder has none. `are_held`: those with a number;
// `first` is 0 for one of these if neither its header nor its index tells it.
Result<std::vector<SegmentFile>, Error> list_segment_files(env::Disk& disk, const std::string& folder,
                                                           LogId log_id, bool are_held = false);

struct SoundEntry {
  Entry entry;
  std::uint64_t end = 0;  // the byte of the segment at which the next entry begins
  bool is_kept = false;   // its payload stands in a kept file
  bool follows_damage = false;
};
struct SegmentStretch {
  Index first;
  std::uint64_t position = kSegmentHeaderBytes;  // of `first`
  Index last;
};
// Visits the sound entries in rising order. A missing file has none. `wal_dir` holds the kept files.
Result<void, Error> walk_segment(env::Disk& disk, const std::string& wal_dir, LogId log_id,
                                 const SegmentFile& segment, SegmentStretch stretch,
                                 const std::function<void(const SoundEntry&)>& visit);

// Writes the next entry of a segment, with its payload.
void add_to_segment(LogId log_id, const Entry& entry, NewFile& file);

}  // namespace kontiki::storage
