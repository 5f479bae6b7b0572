// Segments, the reading side.
#include "storage/codec.h"
#include "storage/segments/segments.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kIndexReadAtOnce =
    512;  // entries; below, a binary search costs more than reading them
constexpr std::size_t kProbeBytes = 4096;
// That are loaded from there on where something is missing. Of a segment, what is read next. Of a kept file
// the payloads of other partitions follow, most of which are led elsewhere and not read here. Small payloads are
// kept only where their log has more of them near by.
constexpr std::size_t kSegmentLoadBytes = 1u << 20;
constexpr std::size_t kKeptLoadBytes = 256u << 10;

// What to load, rather than the little that was asked for.
Error widened(Error error, std::size_t bytes) {
  if (error.piece) error.piece->bytes = std::max(error.piece->bytes, bytes);
  return error;
}

Error narrowed(Error error) {
  if (error.piece) {
    error.piece->at = error.piece->asked.at;
    error.piece->bytes = static_cast<std::size_t>(error.piece->asked.bytes);
  }
  return error;
}

Error not_cached(const std::string& path, env::ByteRange asked, const PinTable& pins) {
  return {ErrorCode::kNotCached, "only the device has it",
          Piece{.path = path,
                .at = asked.at,
                .bytes = static_cast<std::size_t>(asked.bytes),
                .asked = asked,
                .generation = pins.generation()}};
}

Error does_not_fit(const std::string& path, std::uint64_t position) {
  return damaged(path, position, "an entry does not fit into the segment");
}

Result<IndexEntry, Error> last_before(const std::vector<IndexEntry>& blocks, const auto& before,
                                      const std::string& path) {
  if (blocks.empty()) return unexpected(damaged(path, 0, "the index is empty"));
  IndexEntry best = blocks.front();
  for (const auto& entry : blocks) {
    if (before(entry)) best = entry;
  }
  return best;
}

}  // namespace

Result<Slice, Error> Segments::read_at(const std::string& path, std::uint64_t at, std::size_t bytes,
                                       Wait wait, std::size_t bytes_min) {
  auto opened = files_.get(path, env::OpenMode::kRead);
  if (!opened) {
    if (opened.error() == env::DiskError::kNotFound)
      return unexpected(damaged(path, 0, "the file is missing"));
    return unexpected(io_error("open", path, opened.error()));
  }
  Buffer buffer(bytes);
  auto got =
      wait == Wait::kNo ? (*opened)->read_cached(at, buffer.span()) : (*opened)->read(at, buffer.span());
  const bool is_cold =
      got ? wait == Wait::kNo && *got < bytes_min : got.error() == env::DiskError::kNotCached;
  if (is_cold) {
    const auto pinned = files_.pins().read(path, at, buffer.span(), bytes_min);
    if (!pinned) return unexpected(not_cached(path, {at, bytes}, files_.pins()));
    got = *pinned;
  }
  if (!got) return unexpected(read_error({path, at, bytes}, got.error()));
  if (*got < bytes_min) return unexpected(damaged(path, at + *got, "the file ends too early"));
  return Slice(buffer).sub(0, *got);
}

Result<Slice, Error> Segments::read_kept(const KeptPlace& place, std::size_t bytes, Wait wait) {
  const std::string path = kept_.path(place.file);
  if (auto loaded = loaded_.take(path, place.at, bytes)) return std::move(*loaded);
  auto read = read_at(path, place.at, bytes, wait);
  if (read) return read;
  if (read.error().piece) read.error().piece->payload_bytes = bytes;
  const bool is_dense = bytes < options_.kept_alone_bytes_min();
  return unexpected(widened(std::move(read.error()), is_dense ? kSegmentLoadBytes : kKeptLoadBytes));
}

Result<void, Error> Segments::scan_sound(const Log& log, const Segment& segment, const How& how, Place& place,
                                         const Visitor& visit) {
  const std::string path = path_of(log.id, segment);
  // What follows may be a hole, which need not be read: so it begins with little, and so after each hole.
  std::size_t wanted = how.window != nullptr ? how.chunk_bytes : std::min(how.chunk_bytes, kProbeBytes);
  std::size_t needed = kSegmentEntryBytes;
  while (place.position < segment.bytes && place.index <= segment.last) {
    const std::uint64_t left = segment.bytes - place.position;
    const auto chunk =
        read_as(how, path, place.position,
                static_cast<std::size_t>(std::min<std::uint64_t>(std::max(wanted, needed), left)),
                static_cast<std::size_t>(std::min<std::uint64_t>(needed, left)));
    if (!chunk) return unexpected(widened(chunk.error(), how.reads_on ? kSegmentLoadBytes : how.chunk_bytes));
    wanted = how.chunk_bytes;
    needed = kSegmentEntryBytes;
    std::size_t at = 0;
    while (at < chunk->size() && place.index <= segment.last) {
      const Slice rest = chunk->sub(at);
      const bool all_there = place.position + rest.size() == segment.bytes;
      const auto entry = decode_segment_entry(rest.bytes());
      if (!entry && (rest.size() >= kSegmentEntryBytes || all_there)) {
        return unexpected(damaged(path, place.position, "an entry's header is not valid"));
      }
      const std::size_t stored = entry ? entry->stored_bytes(segment.version) : kSegmentEntryBytes;
      if (stored > segment.bytes - place.position) return unexpected(does_not_fit(path, place.position));
      const bool may_be_later = entry && segment.has_gaps() && entry->header.index <= segment.last;
      if (entry && entry->header.index != place.index &&
          !(may_be_later && entry->header.index > place.index)) {
        return unexpected(damaged(path, place.position,
                                  fmt::format("entry {} stands where entry {} belongs",
                                              entry->header.index.value, place.index.value)));
      }
      if (entry && how.stops && how.stops(entry->header, entry->payload_bytes)) return {};
      if (!entry || stored > rest.size()) {
        needed = stored;
        break;  // the chunk ends within this entry: read on from its beginning
      }
      Slice payload = rest.sub(kSegmentEntryBytes, stored - kSegmentEntryBytes);
      place.entry_bytes = stored;
      if (entry->is_kept) {
        const auto kept_at = decode_kept_place(payload.bytes(), segment.version, entry->payload_bytes);
        if (!kept_at) return unexpected(damaged(path, place.position, "a place does not match its checksum"));
        place.entry_bytes += kept_at->hole_bytes;
        if (place.entry_bytes > segment.bytes - place.position)
          return unexpected(does_not_fit(path, place.position));
        auto kept = read_kept_as(how, *kept_at, entry->payload_bytes);
        if (!kept) return unexpected(std::move(kept.error()));
        payload = std::move(*kept);
        wanted = std::min(how.chunk_bytes, kProbeBytes);
      }
      if (!is_intact(log.id, rest.bytes(), payload)) {
        return unexpected(damaged(path, place.position, "an entry does not match its checksum"));
      }
      place.index = entry->header.index;
      if (!visit(entry->header, payload)) return {};
      at += place.entry_bytes;
      place.position += place.entry_bytes;
      ++place.index;
    }
  }
  return {};
}

Result<void, Error> Segments::scan_after(Log& log, Segment& segment, const Before& before, const How& how,
                                         Place& place, const Visitor& visit) {
  auto block = find_block(log, segment, before, how.wait);
  if (!block && block.error().code == ErrorCode::kNotCached)
    return unexpected(how.reads_on ? block.error() : narrowed(block.error()));
  if (block) {
    // Trust the index no further than the first entry it leads to.
    bool reached = false;
    place = {block->index, block->position};
    auto scanned = scan(log, segment, how, place, [&](const EntryHeader& header, const Slice& payload) {
      reached = true;
      return visit(header, payload);
    });
    if (scanned || reached || scanned.error().code != ErrorCode::kDamaged) return scanned;
    if (place.index != block->index || leads_to_damage(log, segment, *block, how)) return scanned;
  }
  // A full disk must not stop the readers, since they may free it.
  const auto rebuilt = rebuild_index(log, segment, false);
  if (!rebuilt) return unexpected(rebuilt.error());
  block = last_before(*rebuilt, before, index_path_of(log.id, segment));
  if (!block) return unexpected(block.error());
  place = {block->index, block->position};
  return scan(log, segment, how, place, visit);
}

Result<std::vector<IndexEntry>, Error> Segments::read_index(const Log& log, const Segment& segment,
                                                            std::uint64_t from, std::uint64_t count,
                                                            Wait wait) {
  const std::string path = index_path_of(log.id, segment);
  auto bytes = read_at(path, kIndexHeaderBytes + from * kIndexEntryBytes,
                       static_cast<std::size_t>(count * kIndexEntryBytes), wait);
  if (!bytes && bytes.error().piece) {  // a search goes on before it or behind it: load the whole index
    bytes.error().piece->at = kIndexHeaderBytes;
    bytes.error().piece->bytes = static_cast<std::size_t>(segment.index_entries * kIndexEntryBytes);
  }
  if (!bytes) return unexpected(bytes.error());
  std::vector<IndexEntry> out;
  for (std::size_t at = 0; at < bytes->size(); at += kIndexEntryBytes) {
    const auto entry = decode_index_entry(bytes->bytes().subspan(at));
    if (!entry) {
      return unexpected(damaged(path, kIndexHeaderBytes + from * kIndexEntryBytes + at,
                                "an index entry does not match its checksum"));
    }
    out.push_back(*entry);
  }
  return out;
}

Result<IndexEntry, Error> Segments::find_block(const Log& log, const Segment& segment, const Before& before,
                                               Wait wait) {
  std::uint64_t low = 0;  // the answer is at or after `low` and before `high`
  std::uint64_t high = segment.index_entries;
  while (high - low > kIndexReadAtOnce) {
    const std::uint64_t middle = low + (high - low) / 2;
    const auto entry = read_index(log, segment, middle, 1, wait);
    if (!entry) return unexpected(entry.error());
    (before(entry->front()) ? low : high) = middle;
  }
  const auto rest = read_index(log, segment, low, high - low, wait);
  if (!rest) return unexpected(rest.error());
  return last_before(*rest, before, index_path_of(log.id, segment));
}

Result<std::vector<IndexEntry>, Error> Segments::rebuild_index(const Log& log, Segment& segment,
                                                               bool needs_room) {
  Segment fresh = segment;
  fresh.last = segment.prev.index;
  fresh.next_offset = segment.prev.next_offset;
  fresh.bytes = kSegmentHeaderBytes;
  fresh.command_bytes = 0;
  fresh.max_timestamp = -1;
  fresh.index_entries = 0;
  fresh.bytes_since_index = 0;
  Indexer indexer(fresh, options_.index_interval_bytes, segment.prev.term);
  const auto scanned =
      add_to_index(log, segment, {segment.first(), kSegmentHeaderBytes}, segment.prev.next_offset, indexer);
  if (!scanned) return unexpected(scanned.error());
  // The damage is reported before any write, because the folder may be gone and the disk full.
  if (fresh.last != segment.last) {
    return unexpected(damaged(path_of(log.id, segment), fresh.bytes,
                              fmt::format("the segment ends before entry {}", segment.last.value)));
  }
  segment = fresh;
  const auto written = write_new_index(log.id, segment, indexer);
  if (!written && (needs_room || written.error().code != ErrorCode::kNoSpace))
    return unexpected(written.error());
  return indexer.take();
}

// A failure is not fatal: nothing depends on an index but the speed of reads.
Result<void, Error> Segments::write_new_index(LogId log_id, const Segment& segment, const Indexer& indexer) {
  auto all = indexer.entries();
  if (segment.sealed) {
    const auto summary = summary_of(segment, indexer.last_term(), all);
    all.insert(all.end(), summary.begin(), summary.end());
  }
  const std::string path = index_path_of(log_id, segment);
  files_.forget(path);
  auto opened = files_.get(path, env::OpenMode::kCreate);
  if (!opened) return unexpected(io_error("write", path, opened.error()));
  const std::vector<Slice> pieces = {encode_index_header(log_id, segment.first()),
                                     Slice::copy_of(Bytes(encode_index_entries(all)))};
  auto written = (*opened)->truncate(0);
  if (written) written = (*opened)->write(0, pieces);
  if (!written) return unexpected(io_error("write", path, written.error()));
  return {};
}

}  // namespace kontiki::storage
