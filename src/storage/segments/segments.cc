// Segments, the writing side. The reading side is segment_reader.cc, recovery segment_recovery.cc.
#include "storage/segments/segments.h"

#include "base/prefetch.h"
#include "storage/codec.h"

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::size_t kWriteBytesMax = 4u << 20;  // of one write
constexpr std::size_t kWriteEntriesMax = 4096;
constexpr std::size_t kKeptBytesPerCounted = 16;  // of what is kept only its place is written

// The holes of a write are as long as its kept payloads together, less their places. A command ends a hole, since the
// index holds the bytes of commands as a share of the position. All other payloads share one hole: each costs a block
// of the file system, a write of the device, and a discard when the segment goes.
void place_holes(const Tail& tail, std::vector<std::optional<KeptPlace>>& places) {
  KeptPlace* newest = nullptr;
  std::size_t hole_bytes = 0;
  for (std::size_t i = 0; i < places.size(); ++i) {
    if (!places[i]) continue;
    const Entry& entry = tail.at(tail.first() + i).entry;
    newest = &*places[i];
    hole_bytes += entry.payload.size() - kKeptPlaceBytes;
    if (entry.header.kind != EntryKind::kData)
      newest->hole_bytes = static_cast<std::uint32_t>(std::exchange(hole_bytes, 0));
  }
  if (hole_bytes != 0) newest->hole_bytes = static_cast<std::uint32_t>(hole_bytes);
}

std::size_t bytes_in_segment(const Entry& entry, const std::optional<KeptPlace>& place) {
  return kSegmentEntryBytes + (place ? kKeptPlaceBytes + place->hole_bytes : entry.payload.size());
}

}  // namespace

void Indexer::add(const EntryHeader& header, std::size_t payload_bytes, std::size_t entry_bytes) {
  const bool first = segment_.last == segment_.prev.index;
  const bool first_of_term = first || header.term != last_term_;
  if (first_of_term || header.kind == EntryKind::kConfiguration ||
      segment_.bytes_since_index >= interval_bytes_) {
    entries_.push_back({.type = IndexEntryType::kBlock,
                        .kind = header.kind,
                        .index = header.index,
                        .term = header.term,
                        .offset = header.base_offset,
                        .max_timestamp = segment_.max_timestamp,
                        .position = segment_.bytes,
                        .first_of_term = static_cast<std::uint16_t>(first_of_term ? 1 : 0),
                        .command_share = command_share(segment_.command_bytes, segment_.bytes)});
    ++segment_.index_entries;
    segment_.bytes_since_index = 0;
  }
  const std::size_t bytes = kSegmentEntryBytes + payload_bytes;
  segment_.last = header.index;
  segment_.next_offset = header.next_offset();
  segment_.bytes += entry_bytes;
  segment_.bytes_since_index += bytes;
  if (header.kind == EntryKind::kCommand) segment_.command_bytes += bytes;
  if (header.kind == EntryKind::kData) {
    if (segment_.max_timestamp < 0) segment_.first_timestamp = header.max_timestamp;
    segment_.max_timestamp = std::max(segment_.max_timestamp, header.max_timestamp);
  }
  last_term_ = header.term;
}

std::vector<std::byte> encode_index_entries(const std::vector<IndexEntry>& entries) {
  std::vector<std::byte> out(entries.size() * kIndexEntryBytes);
  for (std::size_t i = 0; i < entries.size(); ++i)
    encode_index_entry(entries[i], out.data() + i * kIndexEntryBytes);
  return out;
}

std::vector<IndexEntry> summary_of(const Segment& segment, Term last_term,
                                   const std::vector<IndexEntry>& blocks) {
  std::vector<IndexEntry> out;
  for (const auto& block : blocks) {
    if (block.first_of_term == 0 && block.kind != EntryKind::kConfiguration) continue;
    out.push_back(block);
    out.back().type = IndexEntryType::kSummary;
  }
  out.push_back({.type = IndexEntryType::kFooter,
                 .kind = EntryKind::kTermStart,
                 .index = segment.last,
                 .term = last_term,
                 .offset = segment.next_offset,
                 .max_timestamp = segment.max_timestamp,
                 .position = segment.bytes,
                 .first_of_term = 0,
                 .command_share = command_share(segment.command_bytes, segment.bytes)});
  return out;
}

bool has_original(std::span<const Segment> held, Index first) {
  const auto at = std::ranges::lower_bound(held, first, {}, &Segment::last);
  return at != held.end() && at->first() == first && at->number == 0;
}

std::string Segments::path_of(LogId log_id, Index first) const {
  return folder_of(log_id) + "/" + number_name(first.value, ".seg");
}

std::string Segments::index_path_of(LogId log_id, Index first) const {
  return folder_of(log_id) + "/" + number_name(first.value, ".idx");
}

std::string Segments::copy_path_of(LogId log_id, Index first) const {
  return folder_of(log_id) + "/" + number_name(first.value, kCopySuffix);
}

std::string Segments::path_of(LogId log_id, const Segment& segment) const {
  if (segment.number == 0) return path_of(log_id, segment.first());
  return folder_of(log_id) + "/" + number_name(segment.number, kHeldSuffix);
}

std::string Segments::index_path_of(LogId log_id, const Segment& segment) const {
  if (segment.number == 0) return index_path_of(log_id, segment.first());
  return folder_of(log_id) + "/" + number_name(segment.number, kHeldIndexSuffix);
}

std::shared_ptr<env::File> Segments::file(const std::string& path, env::OpenMode mode, Unsynced& unsynced) {
  auto opened = files_.get(path, mode);
  if (!finds_room(opened, "open", path)) return nullptr;
  // A log that was removed and came again has another file there.
  if (std::ranges::find(unsynced.files, std::pair(path, *opened)) == unsynced.files.end())
    unsynced.files.emplace_back(path, *opened);
  return *opened;
}

bool Segments::create_segment(Log& log, Unsynced& unsynced) {
  const std::string folder = folder_of(log.id);
  if (!log.folder) {
    if (!finds_room(disk_.make_dirs(folder), "create", folder)) return false;
    unsynced.folders.insert(dir_);
    log.folder = true;
  }
  unsynced.folders.insert(folder);
  Segment segment;
  segment.prev = log.segments_end();
  segment.last = segment.prev.index;
  segment.next_offset = segment.prev.next_offset;
  segment.bytes = kSegmentHeaderBytes;
  const std::string path = path_of(log.id, segment.first());
  const auto opened = file(path, env::OpenMode::kCreate, unsynced);
  if (opened == nullptr) return false;
  require(opened->truncate(0), "empty", path);
  const Slice header = encode_segment_header({.log_id = log.id, .prev = segment.prev});
  if (!finds_room(opened->write(0, std::span(&header, 1)), "write", path)) return false;
  const std::string index_path = index_path_of(log.id, segment.first());
  const auto index = files_.get(index_path, env::OpenMode::kCreate);
  if (!finds_room(index, "open", index_path)) return false;
  require((*index)->truncate(0), "empty", index_path);
  const Slice index_header = encode_index_header(log.id, segment.first());
  if (!finds_room((*index)->write(0, std::span(&index_header, 1)), "write", index_path)) return false;
  log.segments.push_back(segment);
  return true;
}

Segment* Segments::open_segment(Log& log, const Entry& next, Unsynced& unsynced) {
  const std::size_t limit = log.segment_bytes != 0 ? log.segment_bytes : options_.segment_bytes;
  if (!log.segments.empty() && !log.segments.back().sealed) {
    Segment& active = log.segments.back();
    const bool is_too_late = log.segment_span.ends_before(active.first_timestamp, next.header.max_timestamp);
    if (active.bytes + kSegmentEntryBytes + next.payload.size() <= limit && !is_too_late) return &active;
    if (!seal(log, unsynced)) return nullptr;
  }
  return create_segment(log, unsynced) ? &log.segments.back() : nullptr;
}

std::optional<KeptPlace> Segments::kept_place_of(const Segment& segment, LogId log_id,
                                                 const TailEntry& item) const {
  if (segment.version != kSegmentVersion || item.entry.payload.size() < kKeptPlaceBytes) return std::nullopt;
  return kept_.place_of(item.file, log_id, item.entry);
}

// What found no room is written once more to the same place.
Segments::Moved Segments::write(Log& log, Index to, std::size_t bytes_max, Unsynced& unsynced) {
  std::size_t total = 0;
  const std::size_t limit = log.segment_bytes != 0 ? log.segment_bytes : options_.segment_bytes;
  while (!log.tail.empty() && log.tail.first() <= to && total < bytes_max) {
    const Index first = log.tail.first();
    const auto bytes_of = [](const Entry& entry) { return kSegmentEntryBytes + entry.payload.size(); };
    Segment* const opened = open_segment(log, log.tail.at(first).entry, unsynced);
    if (opened == nullptr) return {total, false};
    Segment& segment = *opened;
    const Segment before = segment;
    const std::uint64_t at = segment.bytes;
    Indexer indexer(segment, options_.index_interval_bytes, log.term_at(segment.last).value_or(Term(0)));
    Places places;
    std::uint64_t end = at;
    std::size_t bytes = 0;
    std::optional<std::int64_t> first_timestamp;
    if (segment.max_timestamp >= 0) first_timestamp = segment.first_timestamp;
    for (Index i = first; i <= std::min(to, log.tail.last()); ++i) {
      const TailEntry& item = log.tail.at(i);
      end += bytes_of(item.entry);
      const bool full = end > limit || bytes >= kWriteBytesMax || places.size() >= kWriteEntriesMax ||
                        total + bytes >= bytes_max;
      const std::int64_t timestamp = item.entry.header.max_timestamp;
      if (!first_timestamp && timestamp >= 0) first_timestamp = timestamp;
      if (i != first && (full || log.segment_span.ends_before(first_timestamp.value_or(-1), timestamp)))
        break;
      places.push_back(kept_place_of(segment, log.id, item));
      bytes += bytes_of(item.entry) / (places.back() ? kKeptBytesPerCounted : 1);
    }
    place_holes(log.tail, places);
    for (std::size_t i = 0; i < places.size(); ++i) {
      const Entry& entry = log.tail.at(first + i).entry;
      indexer.add(entry.header, entry.payload.size(), bytes_in_segment(entry, places[i]));
    }
    const std::string path = path_of(log.id, segment.first());
    const auto into = file(path, env::OpenMode::kWrite, unsynced);
    if (into == nullptr || !write_entries(log, at, places, *into, path) ||
        !write_index(log, segment, encode_index_entries(indexer.take()))) {
      if (into != nullptr) require(into->truncate(at), "cut", path);  // some may have had room
      segment = before;
      // The next try has the same name. Retention would remove that file together with the empty segment.
      if (segment.last == segment.prev.index) log.segments.pop_back();
      return {total, false};
    }
    read_cache_.add(log, segment.last);
    log.tail.drop_to(segment.last);
    total += bytes;
  }
  return {total, true};
}

// From byte `at` of the last segment on. The heads and the small payloads stand in one buffer, and the other payloads
// are written from where they are. A kept payload has only its place written, and perhaps a hole behind it.
bool Segments::write_entries(const Log& log, std::uint64_t at, const Places& places, env::File& to,
                             const std::string& path) {
  constexpr std::size_t kGatheredBytesMax =
      1024;                                 // of a payload; a piece costs the kernel more than such a copy
  constexpr std::size_t kEntriesAhead = 8;  // a payload has long left the processor's cache
  const auto entry_at = [&](std::size_t i) -> const TailEntry& { return log.tail.at(log.tail.first() + i); };
  const auto gathered_of = [&](std::size_t i) {
    const Bytes payload = entry_at(i).entry.payload.bytes();
    return places[i] || payload.size() > kGatheredBytesMax ? Bytes() : payload;
  };
  std::size_t own_bytes = 0;
  for (std::size_t i = 0; i < places.size(); ++i)
    own_bytes += kSegmentEntryBytes + (places[i] ? kKeptPlaceBytes : gathered_of(i).size());
  Buffer own(own_bytes);
  std::size_t filled = 0;
  std::size_t in_pieces = 0;  // of `own`
  std::vector<Slice> pieces;
  const auto end_piece = [&] {
    if (filled > in_pieces) pieces.emplace_back(own, in_pieces, filled - in_pieces);
    in_pieces = filled;
  };
  bool ends_with_hole = false;
  std::uint64_t end = at;  // of the entries so far
  const auto write_pieces = [&] {
    end_piece();
    if (!pieces.empty() && !finds_room(to.write(at, pieces), "write", path)) return false;
    pieces.clear();
    at = end;
    return true;
  };
  for (std::size_t i = 0; i < places.size(); ++i) {
    if (i + kEntriesAhead < places.size()) prefetch(gathered_of(i + kEntriesAhead));
    const TailEntry& item = entry_at(i);
    const Slice& payload = item.entry.payload;
    const auto& place = places[i];
    end += bytes_in_segment(item.entry, place);
    ends_with_hole = place && place->hole_bytes != 0;
    if (place) {
      encode_kept_entry(log.id, item.entry, *place, own.data() + filled);
      filled += kSegmentEntryBytes + kKeptPlaceBytes;
      if (ends_with_hole && !write_pieces()) return false;
      continue;
    }
    encode_segment_entry(log.id, item.entry, own.data() + filled);
    const Bytes gathered = gathered_of(i);
    copy_bytes(gathered, own.data() + filled + kSegmentEntryBytes);
    filled += kSegmentEntryBytes + gathered.size();
    if (gathered.size() == payload.size()) continue;
    end_piece();
    pieces.push_back(payload);
  }
  return write_pieces() && (!ends_with_hole || finds_room(to.truncate(end), "lengthen", path));
}

// The segment already counts these entries; they go to the end of the index file, which is not synced: it can
// be made anew.
bool Segments::write_index(const Log& log, const Segment& segment, std::vector<std::byte> entries) {
  if (entries.empty()) return true;
  const std::uint64_t count = entries.size() / kIndexEntryBytes;
  const std::uint64_t at = kIndexHeaderBytes + (segment.index_entries - count) * kIndexEntryBytes;
  const std::string path = index_path_of(log.id, segment.first());
  auto opened = files_.get(path, env::OpenMode::kCreate);
  if (!finds_room(opened, "open", path)) return false;
  const Slice bytes = Slice::copy_of(Bytes(entries));
  return finds_room((*opened)->write(at, std::span(&bytes, 1)), "write", path);
}

bool Segments::seal(Log& log, Unsynced& unsynced) {
  Segment& segment = log.segments.back();
  if (segment.sealed) return true;
  const std::string path = index_path_of(log.id, segment.first());
  auto blocks = read_index(log, segment, 0, segment.index_entries);
  if (!blocks) blocks = rebuild_index(log, segment);
  if (!blocks && blocks.error().code == ErrorCode::kNoSpace) return false;
  if (!blocks) {
    // Without a footer (the segment itself cannot be read) the next recovery reads the segment and says so.
    segment.sealed = true;
    return true;
  }
  const Term last_term = log.term_at(segment.last).value_or(segment.prev.term);
  const Slice bytes = Slice::copy_of(Bytes(encode_index_entries(summary_of(segment, last_term, *blocks))));
  const std::uint64_t at = kIndexHeaderBytes + segment.index_entries * kIndexEntryBytes;
  const auto opened = file(path, env::OpenMode::kCreate, unsynced);
  if (opened == nullptr || !finds_room(opened->write(at, std::span(&bytes, 1)), "write", path)) return false;
  require(opened->truncate(at + bytes.size()), "cut", path);
  segment.sealed = true;
  return true;
}

void Segments::replace(Log& log, Segment& segment, const Segment& copy, const Indexer& indexer) {
  const std::string folder = folder_of(log.id);
  const std::string path = path_of(log.id, segment.first());
  const std::string index_path = index_path_of(log.id, segment.first());
  files_.forget(path);
  files_.forget(index_path);
  // The index goes first, and for good: an old one would name places and the length of another file.
  discarded_.take(index_path);
  require(disk_.sync_dir(folder), "sync the folder", folder);
  const std::string copy_path = copy_path_of(log.id, segment.first());
  require(disk_.rename(copy_path, path), "rename", copy_path);
  require(disk_.sync_dir(folder), "sync the folder", folder);
  const std::uint32_t rewrites = segment.rewrites + 1;
  segment = copy;
  segment.rewrites = rewrites;
  read_cache_.forget(log.id);
  log.hint = {};
  (void)write_new_index(log.id, segment, indexer);  // without one, the next read makes it
}

void Segments::sync_folders(Unsynced& unsynced) {
  for (const auto& folder : unsynced.folders) require(disk_.sync_dir(folder), "sync the folder", folder);
  unsynced.folders.clear();
}

void Segments::drop_cache(const Log& log) {
  if (log.segments.empty()) return;
  const auto file = files_.get(path_of(log.id, log.segments.back().first()), env::OpenMode::kWrite);
  if (file) (*file)->drop_cache();
}

SegmentsEnd Segments::end_of(const Log& log) const {
  if (log.segments.empty()) return {.last = log.segments_end(), .first = Index(0), .bytes = 0};
  return {
      .last = log.segments_end(), .first = log.segments.back().first(), .bytes = log.segments.back().bytes};
}

void Segments::remove_files(LogId log_id, Index first) {
  for (const auto& path : {path_of(log_id, first), index_path_of(log_id, first)}) {
    files_.forget(path);
    discarded_.take(path);
  }
  remove_copy(log_id, first);
}

void Segments::remove_files(LogId log_id, const Segment& segment) {
  if (segment.number == 0) return remove_files(log_id, segment.first());
  for (const auto& path : {path_of(log_id, segment), index_path_of(log_id, segment)}) {
    files_.forget(path);
    discarded_.take(path);
  }
}

void Segments::remove_copy(LogId log_id, Index first) {
  discarded_.take(copy_path_of(log_id, first));
}

void Segments::remove_all_files(LogId log_id, std::span<const Segment> held) {
  const std::string folder = folder_of(log_id);
  const auto names = disk_.list(folder);
  if (!names) {
    if (names.error() == env::DiskError::kNotFound) return;
    disk_fatal("list", folder, names.error());
  }
  for (const auto& name : *names) {
    auto first = parse_number_name(name, ".seg");
    if (!first) first = parse_number_name(name, ".idx");
    if (!first) first = parse_number_name(name, kCopySuffix);
    if (first && !has_original(held, Index(*first))) remove_files(log_id, Index(*first));
    remove_if_unlisted(log_id, held, name);
  }
  require(disk_.sync_dir(folder), "sync the folder", folder);
}

}  // namespace kontiki::storage
