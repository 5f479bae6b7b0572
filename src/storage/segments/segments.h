// Segments: the segment and index files of all logs of a Store: appending committed entries, reading them
// back with every checksum tested, finding entries by index, offset or time, and recovering the list of a
// log's segments. Owned by the Store, used on its shard. A failed write is fatal; a failed read is an
// Error.
#pragma once

#include "env/disk.h"
#include "storage/discarded.h"
#include "storage/file_cache.h"
#include "storage/log.h"
#include "storage/read_cache.h"
#include "storage/segments/segment_damage.h"
#include "storage/segments/segment_format.h"
#include "storage/store_types.h"
#include "storage/wal/kept_files.h"
#include "storage/wal/loaded.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::storage {

class FileWindow;

// Files and folders that were written and wait for a sync. Holds the files open.
struct Unsynced {
  std::vector<std::pair<std::string, std::shared_ptr<env::File>>> files;
  std::set<std::string> folders;
};

// Collects the index entries of a segment as its entries go by; for writing and for rebuilding.
class Indexer {
 public:
  Indexer(Segment& segment, std::size_t interval_bytes, Term last_term)
      : segment_(segment), interval_bytes_(interval_bytes), last_term_(last_term) {}
  // The entry that comes at segment.bytes, and takes `entry_bytes` there; updates the segment's end.
  void add(const EntryHeader& header, std::size_t payload_bytes, std::size_t entry_bytes);
  const std::vector<IndexEntry>& entries() const { return entries_; }
  Term last_term() const { return last_term_; }
  std::vector<IndexEntry> take() { return std::move(entries_); }

 private:
  Segment& segment_;
  const std::size_t interval_bytes_;
  Term last_term_;
  std::vector<IndexEntry> entries_;
};

inline constexpr std::string_view kCopySuffix = ".copy";  // of a segment's copy, until it takes its place

inline constexpr std::string_view kHeldSuffix = ".held";
inline constexpr std::string_view kHeldIndexSuffix = ".hidx";

class Segments {
 public:
  Segments(env::Disk& disk, FileCache& files, const KeptFiles& kept, Discarded& discarded, std::string dir,
           const Options& options)
      : disk_(disk),
        files_(files),
        kept_(kept),
        discarded_(discarded),
        dir_(std::move(dir)),
        options_(options) {}

  std::string folder_of(LogId log_id) const { return dir_ + "/" + std::to_string(log_id.value); }
  std::string path_of(LogId log_id, Index first) const;
  std::string index_path_of(LogId log_id, Index first) const;
  std::string copy_path_of(LogId log_id, Index first) const;
  // These also know held segments.
  std::string path_of(LogId log_id, const Segment& segment) const;
  std::string index_path_of(LogId log_id, const Segment& segment) const;

  // ---- writing
  struct Moved {
    std::size_t bytes = 0;   // those that are kept where they are count a sixteenth
    bool finds_room = true;  // false: the disk is full, and the rest may be tried again
  };
  // Moves entries from the front of the tail, up to `to` and about `bytes_max`, into segments.
  Moved write(Log& log, Index to, std::size_t bytes_max, Unsynced& unsynced);
  // Makes the last segment take no more entries. False if there is no room, as below.
  bool seal(Log& log, Unsynced& unsynced);
  // Syncs the folders at once (names first) and gives where the log's segments end, to be recorded when the
  // files are synced too.
  void sync_folders(Unsynced& unsynced);
  SegmentsEnd end_of(const Log& log) const;
  // The copy, which is synced, takes the place of the segment. Nothing durable may count on the segment's
  // length.
  void replace(Log& log, Segment& segment, const Segment& copy, const Indexer& indexer);
  // Nobody reads the log's segments now: what was written and synced need not stay in memory.
  void drop_cache(const Log& log);
  void remove_files(LogId log_id, Index first);  // of one segment
  void remove_files(LogId log_id, const Segment& segment);
  void remove_copy(LogId log_id, Index first);
  // Of all segments but these, durably; snapshots stay.
  void remove_all_files(LogId log_id, std::span<const Segment> held = {});
  Result<void, Error> write_new_index(LogId log_id, const Segment& segment, const Indexer& indexer);

  // ---- reading: only what stands in segments
  struct Place {
    Index index;  // of the entry that begins at
    std::uint64_t position = 0;
    std::size_t entry_bytes = 0;  // up to the next entry; valid while the entry is visited
  };
  using Visitor =
      std::function<bool(const EntryHeader&, const Slice& payload)>;  // false: stop before this entry
  struct How {
    std::size_t chunk_bytes;  // that are read at once
    Wait wait = Wait::kForDevice;
    bool reads_on = true;  // a load also brings the bytes that follow
    // Asked before the visitor, so that what it does not want is not read. The header is not checked yet.
    std::function<bool(const EntryHeader&, std::size_t payload_bytes)> stops = nullptr;
    // Whether the reader can do without damaged entries. Only a reader that has this gets their sound copies.
    std::function<bool(const LostEntries&)> passes = nullptr;
    FileWindow* window = nullptr;  // the only source of bytes, if any; `wait` does not count then
  };
  // Visits entries from the one at `place` on, to the end of the segment. `place` moves to the first that is
  // not visited, also on an Error.
  Result<void, Error> scan(const Log& log, const Segment& segment, const How& how, Place& place,
                           const Visitor& visit);
  using Before = std::function<bool(const IndexEntry&)>;
  // As scan, from the last indexed entry for which `before` holds (it holds for a first run of entries; the
  // segment's first entry counts in any case). `place` is valid if an entry was visited.
  Result<void, Error> scan_after(Log& log, Segment& segment, const Before& before, const How& how,
                                 Place& place, const Visitor& visit);

  // ---- damage: segment_gaps.cc
  // Each read that meets damage which is not known yet reports it.
  void on_damage(std::function<void(Suspicion)> suspect) { suspect_ = std::move(suspect); }
  // As scan, but it knows no gaps and reports nothing.
  Result<void, Error> scan_sound(const Log& log, const Segment& segment, const How& how, Place& place,
                                 const Visitor& visit);
  struct Remains {  // of a damaged entry
    Place place;
    Offset offset;                 // behind the entry before
    std::uint64_t limit = 0;       // it ends at this byte or before
    const Entry* known = nullptr;  // a sound copy
  };
  struct Identified {
    SegmentEntry entry;
    std::uint64_t entry_bytes = 0;                // up to the next entry
    std::optional<Slice> payload = std::nullopt;  // if it matches the checksum, with that header
  };
  // None if the header is destroyed. No error is damage.
  Result<std::optional<Identified>, Error> identify(const Log& log, const Segment& segment, const How& how,
                                                    const Remains& remains);
  struct Blocks {
    std::vector<IndexEntry> sound{};
    std::optional<std::string> damage = std::nullopt;  // of any part of the index
  };
  Result<Blocks, Error> read_blocks(const Log& log, const Segment& segment, const How& how);  // likewise
  // `indexer` has counted all entries of the segment in `counted`.
  Result<void, Error> replace_index(const Log& log, Segment& segment, const Segment& counted,
                                    const Indexer& indexer);

  Loaded& loaded() { return loaded_; }
  ReadCache& read_cache() { return read_cache_; }

  // ---- recovery
  // Builds log.segments from the folder according to log.start and log.durable, puts their terms into
  // the log and configuration entries into `configurations`, and removes what is left over. Sets the
  // log's damage if it cannot tell the terms or kinds of acknowledged entries; any other trouble is an Error.
  Result<void, Error> recover(Log& log, std::vector<EntryHeader>& configurations);

 private:
  Segment* open_segment(Log& log, const Entry& next, Unsynced& unsynced);  // null: no room
  bool create_segment(Log& log, Unsynced& unsynced);
  std::shared_ptr<env::File> file(const std::string& path, env::OpenMode mode,
                                  Unsynced& unsynced);  // likewise
  // One for each entry of a write, from the first of the tail on; none where the payload is written.
  using Places = std::vector<std::optional<KeptPlace>>;
  bool write_entries(const Log& log, std::uint64_t at, const Places& places, env::File& to,
                     const std::string& path);
  std::optional<KeptPlace> kept_place_of(const Segment& segment, LogId log_id, const TailEntry& item) const;
  bool write_index(const Log& log, const Segment& segment, std::vector<std::byte> entries);

  // With Wait::kNo, what is in memory of that, at least `bytes_min`.
  Result<Slice, Error> read_at(const std::string& path, std::uint64_t at, std::size_t bytes, Wait wait,
                               std::size_t bytes_min);
  Result<Slice, Error> read_at(const std::string& path, std::uint64_t at, std::size_t bytes,
                               Wait wait = Wait::kForDevice) {
    return read_at(path, at, bytes, wait, bytes);
  }
  Result<Slice, Error> read_kept(const KeptPlace& place, std::size_t bytes, Wait wait);
  Result<std::vector<IndexEntry>, Error> read_index(const Log& log, const Segment& segment,
                                                    std::uint64_t from, std::uint64_t count,
                                                    Wait wait = Wait::kForDevice);
  Result<IndexEntry, Error> find_block(const Log& log, const Segment& segment, const Before& before,
                                       Wait wait);
  // Makes the index anew from the segment; an Error if that is damaged.
  // Without `needs_room`, a full disk is no error, and only the result has the index.
  Result<std::vector<IndexEntry>, Error> rebuild_index(const Log& log, Segment& segment,
                                                       bool needs_room = true);

  // segment_gaps.cc
  Result<Slice, Error> read_as(const How& how, const std::string& path, std::uint64_t at, std::size_t bytes,
                               std::size_t bytes_min);
  Result<Slice, Error> read_kept_as(const How& how, const KeptPlace& place, std::size_t bytes);
  Result<void, Error> noted(const Log& log, Index index, Result<void, Error> read);
  void suspect_whole(const Log& log, const Segment& segment, const Error& error);
  Result<std::optional<Slice>, Error> payload_of(const Log& log, const Segment& segment, const How& how,
                                                 const Remains& remains, const SegmentEntry& entry,
                                                 const std::optional<KeptPlace>& kept);
  bool leads_to_damage(const Log& log, const Segment& segment, const IndexEntry& block, const How& how);
  // Adds the entries from `place` to the segment's end. An Error if the header of one is destroyed.
  Result<void, Error> add_to_index(const Log& log, const Segment& segment, Place place, Offset offset,
                                   Indexer& indexer);
  // None if it is destroyed.
  Result<std::optional<SegmentHeader>, Error> read_header(const Log& log, const Segment& segment);

  Result<std::vector<Index>, Error> list_live(const Log& log, const std::vector<std::string>& names);
  Result<std::vector<IndexEntry>, Error> recover_sealed(const Log& log, Segment& segment, Index last);
  Result<std::vector<IndexEntry>, Error> recover_active(const Log& log, Segment& segment);
  Result<void, Error> recover_held(Log& log);
  // Removes a file with the name of a held segment that is none of these. False if it stays.
  bool remove_if_unlisted(LogId log_id, std::span<const Segment> held, const std::string& name);
  Result<void, Error> recover_all(Log& log, std::vector<EntryHeader>& configurations);

  env::Disk& disk_;
  FileCache& files_;
  const KeptFiles& kept_;
  Discarded& discarded_;
  const std::string dir_;
  const Options& options_;
  std::function<void(Suspicion)> suspect_ = [](const Suspicion&) {};
  Loaded loaded_;
  ReadCache read_cache_{options_};
};

// One of these held segments has the files that are named after this index.
bool has_original(std::span<const Segment> held, Index first);
std::vector<std::byte> encode_index_entries(const std::vector<IndexEntry>& entries);
// What a sealed segment's index ends with.
std::vector<IndexEntry> summary_of(const Segment& segment, Term last_term,
                                   const std::vector<IndexEntry>& blocks);

}  // namespace kontiki::storage
