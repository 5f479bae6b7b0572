// Segments, around damage: reads that pass known gaps, and what the bytes of a damaged entry still tell.
#include "base/crc32c.h"
#include "storage/codec.h"
#include "storage/file_window.h"
#include "storage/segments/segment_damage.h"
#include "storage/segments/segments.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::size_t kIndexingBytes = 1u << 20;
constexpr std::size_t kCorrectedConfigurationBytesMax = 512;

// The header that the first entry of a gap has, as far as a reader cares.
EntryHeader header_of_gap(const Gap& gap, Index index) {
  const LostEntries& lost = gap.entries;
  return {.index = index,
          .term = Term(0),
          .base_offset = lost.from,
          .offset_count = static_cast<std::uint32_t>(lost.to.value - lost.from.value),
          .max_timestamp = -1,
          .kind = lost.has_offsets() ? EntryKind::kData : EntryKind::kCommand};
}

// `index` and `offset` are those behind the entry before.
bool may_follow(const Segment& segment, Index index, Offset offset, const EntryHeader& header) {
  if (!segment.has_gaps()) return header.index == index && header.base_offset == offset;
  return header.index >= index && header.index <= segment.last && header.base_offset >= offset;
}

std::vector<std::byte> changeable(Bytes bytes) {
  return {bytes.begin(), bytes.end()};
}

// Tries the bytes as they are, and with each bit flipped. They keep the form that is right.
bool correct_one_bit(std::span<std::byte> bytes, const std::function<bool()>& is_right) {
  if (is_right()) return true;
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    const auto mask = static_cast<std::byte>(1u << bit % 8);
    bytes[bit / 8] ^= mask;
    if (is_right()) return true;
    bytes[bit / 8] ^= mask;
  }
  return false;
}

}  // namespace

Result<Slice, Error> Segments::read_as(const How& how, const std::string& path, std::uint64_t at,
                                       std::size_t bytes, std::size_t bytes_min) {
  if (how.window != nullptr) return how.window->read(path, at, bytes, bytes_min);
  return read_at(path, at, bytes, how.wait, bytes_min);
}

Result<Slice, Error> Segments::read_kept_as(const How& how, const KeptPlace& place, std::size_t bytes) {
  if (how.window != nullptr) return how.window->read(kept_.path(place.file), place.at, bytes, bytes);
  return read_kept(place, bytes, how.wait);
}

Result<void, Error> Segments::noted(const Log& log, Index index, Result<void, Error> read) {
  if (read || !read.error().is_damage()) return read;
  const Error& error = read.error();
  suspect_({.log_id = log.id,
            .from = index,
            .to = index,
            .why = error.message,
            .bytes_beyond = error.piece ? error.piece->bytes : 0});
  return read;
}

Result<void, Error> Segments::scan(const Log& log, const Segment& segment, const How& how, Place& place,
                                   const Visitor& visit) {
  const auto scan_to_end_of = [&](const Segment& part) {
    auto scanned = scan_sound(log, part, how, place, visit);
    return noted(log, place.index, std::move(scanned));
  };
  while (segment.damage != nullptr) {
    const auto next = segment.damage->gaps.lower_bound(place.index);
    if (next == segment.damage->gaps.end()) break;
    const Gap& gap = next->second;
    if (place.index < gap.entries.first) {
      Segment front = segment;  // no read may reach into the gap, since the device may refuse it
      front.last = gap.entries.first - 1;
      front.bytes = gap.position;
      if (auto scanned = scan_to_end_of(front); !scanned || place.position < gap.position) return scanned;
      place.index = gap.entries.first;
    }
    const Patch* patch = how.passes ? segment.damage->patch_at(place.index) : nullptr;
    if (patch != nullptr) {
      const std::optional<Entry>& entry = patch->entry;
      if (entry && how.stops && how.stops(entry->header, entry->payload.size())) return {};
      if (entry && !visit(entry->header, entry->payload)) return {};
      place.index = std::min(patch->last, gap.entries.last) + 1;
    } else if (how.stops && how.stops(header_of_gap(gap, place.index), 0)) {
      return {};
    } else if (how.passes && how.passes(gap.entries)) {
      place.index = gap.entries.last + 1;
    } else if (!gap.entries.is_certain) {
      const Piece piece{path_of(log.id, segment), gap.position,
                        static_cast<std::size_t>(gap.end - gap.position)};
      return unexpected(read_error(piece, env::DiskError::kUnreadable));
    } else {
      return unexpected(damaged(path_of(log.id, segment), gap.position,
                                fmt::format("entry {} has no sound copy here", place.index.value)));
    }
    place.position = place.index > gap.entries.last ? gap.end : gap.position;
  }
  return scan_to_end_of(segment);
}

// The payload that an entry with this header has. None if it cannot be there.
Result<std::optional<Slice>, Error> Segments::payload_of(const Log& log, const Segment& segment,
                                                         const How& how, const Remains& remains,
                                                         const SegmentEntry& entry,
                                                         const std::optional<KeptPlace>& kept) {
  if (entry.is_kept && !kept) return std::nullopt;
  const std::uint64_t at = remains.place.position + kSegmentEntryBytes;
  auto payload = entry.is_kept
                     ? read_kept_as(how, *kept, entry.payload_bytes)
                     : read_as(how, path_of(log.id, segment), at, entry.payload_bytes, entry.payload_bytes);
  if (payload) return std::move(*payload);
  if (payload.error().is_damage()) return std::nullopt;
  return unexpected(std::move(payload.error()));
}

// A header that differs by one bit is the true one if the checksum of the whole entry matches. So a wrong length is
// never trusted, and nothing is searched in a payload, where a producer may have forged entries.
Result<std::optional<Segments::Identified>, Error> Segments::identify(const Log& log, const Segment& segment,
                                                                      const How& how,
                                                                      const Remains& remains) {
  const std::string path = path_of(log.id, segment);
  const std::uint64_t position = remains.place.position;
  const std::uint64_t room = remains.limit > position ? remains.limit - position : 0;
  if (room < kSegmentEntryBytes) return std::nullopt;
  const auto head_bytes = std::min<std::size_t>(kSegmentEntryBytes + kKeptPlaceBytes, room);
  const auto stored = read_as(how, path, position, head_bytes, head_bytes);
  if (!stored && !stored.error().is_damage()) return unexpected(stored.error());
  std::vector<std::byte> head = stored ? changeable(stored->bytes()) : std::vector<std::byte>(head_bytes);
  std::vector<std::byte> place_bytes = changeable(Bytes(head).subspan(kSegmentEntryBytes));
  head.resize(kSegmentEntryBytes);

  const auto place_of = [&](std::size_t payload_bytes) {
    return has_kept_places(segment.version) ? decode_kept_place(place_bytes, segment.version, payload_bytes)
                                            : std::nullopt;
  };
  correct_one_bit(place_bytes, [&] { return place_of(kKeptPlaceBytes).has_value(); });
  const auto size_of = [&](const SegmentEntry& entry) -> std::uint64_t {
    const auto kept = entry.is_kept ? place_of(entry.payload_bytes) : std::nullopt;
    return entry.stored_bytes(segment.version) + (kept ? kept->hole_bytes : 0);
  };
  const auto plausible = [&]() -> std::optional<SegmentEntry> {
    const auto entry = decode_segment_entry(head);
    const bool fits = entry && may_follow(segment, remains.place.index, remains.offset, entry->header) &&
                      size_of(*entry) <= room;
    return fits ? entry : std::nullopt;
  };
  // Another length is worth a read only if the next entry begins there.
  const auto is_followed = [&](const SegmentEntry& entry) -> Result<bool, Error> {
    if (entry.is_kept || size_of(entry) == room || entry.header.index == segment.last) return true;
    if (size_of(entry) + kSegmentEntryBytes > room) return false;
    const auto next = read_as(how, path, position + size_of(entry), kSegmentEntryBytes, kSegmentEntryBytes);
    if (!next) return next.error().is_damage() ? Result<bool, Error>(false) : unexpected(next.error());
    const auto after = decode_segment_entry(next->bytes());
    return after && (after->header.index == entry.header.index + 1 ||
                     after->header.base_offset == entry.header.next_offset() ||
                     may_follow(segment, entry.header.index + 1, entry.header.next_offset(), after->header));
  };

  const std::optional<SegmentEntry> as_stored = plausible();
  std::optional<SegmentEntry> loaded_for;
  std::optional<Slice> payload;
  std::uint32_t payload_crc = 0;
  std::optional<Error> failure;
  const auto is_true = [&] {
    const auto entry = plausible();
    if (!entry || failure) return false;
    const auto is_like = [&](const std::optional<SegmentEntry>& other) {
      return other && other->payload_bytes == entry->payload_bytes && other->is_kept == entry->is_kept;
    };
    if (!is_like(loaded_for)) {
      const auto followed = is_like(as_stored) ? Result<bool, Error>(true) : is_followed(*entry);
      if (followed && !*followed) return false;
      auto read = followed ? payload_of(log, segment, how, remains, *entry, place_of(entry->payload_bytes))
                           : unexpected(followed.error());
      if (!read) failure = std::move(read.error());
      payload = read ? std::move(*read) : std::nullopt;
      payload_crc = payload ? crc32c(payload->bytes()) : 0;
      loaded_for = entry;
    }
    return payload && is_intact(log.id, head, *payload, payload_crc);
  };
  if (correct_one_bit(head, is_true)) {
    const SegmentEntry entry = *plausible();
    return Identified{entry, size_of(entry), payload};
  }
  if (failure) return unexpected(std::move(*failure));
  if (remains.known != nullptr) {
    const auto bytes = static_cast<std::uint32_t>(remains.known->payload.size());
    const SegmentEntry entry{
        .payload_bytes = bytes, .is_kept = place_of(bytes).has_value(), .header = remains.known->header};
    return Identified{entry, size_of(entry)};
  }
  if (!as_stored) return std::nullopt;
  Identified found{*as_stored, size_of(*as_stored)};
  // A replica cannot start without its members. The checksum locates one wrong bit among so few without doubt.
  if (as_stored->header.kind == EntryKind::kConfiguration &&
      as_stored->payload_bytes <= kCorrectedConfigurationBytesMax) {
    const auto read = payload_of(log, segment, how, remains, *as_stored, place_of(as_stored->payload_bytes));
    if (!read) return unexpected(read.error());
    std::vector<std::byte> members = *read ? changeable((*read)->bytes()) : std::vector<std::byte>();
    if (correct_one_bit(members, [&] { return is_intact(log.id, head, Slice::copy_of(Bytes(members))); }))
      found.payload = Slice::copy_of(Bytes(members));
  }
  return found;
}

// Otherwise the index may be wrong.
bool Segments::leads_to_damage(const Log& log, const Segment& segment, const IndexEntry& block,
                               const How& how) {
  if (segment.damage != nullptr && segment.damage->gap_at(block.index) != nullptr) return true;
  const Remains remains{
      .place = {block.index, block.position}, .offset = block.offset, .limit = segment.bytes};
  const auto found = identify(log, segment, how, remains);
  return !found || found->has_value();
}

// A damaged entry counts by its header, if the entries on both sides agree with that.
Result<void, Error> Segments::add_to_index(const Log& log, const Segment& segment, Place place, Offset offset,
                                           Indexer& indexer) {
  const How how{.chunk_bytes = kIndexingBytes};
  Result<void, Error> passed;  // the error of the entry before, if it is damaged
  const auto add = [&](const EntryHeader& header, std::size_t payload_bytes) {
    if (!passed && (!may_follow(segment, place.index, offset, header) || header.term < indexer.last_term()))
      return false;
    indexer.add(header, payload_bytes, place.entry_bytes);
    offset = header.next_offset();
    passed = {};
    return true;
  };
  while (true) {
    auto scanned = scan_sound(log, segment, how, place, [&](const EntryHeader& header, const Slice& payload) {
      return add(header, payload.size());
    });
    if (scanned) return place.index > segment.last ? scanned : passed;
    passed = noted(log, place.index, std::move(scanned));
    if (passed.error().code != ErrorCode::kDamaged) return passed;
    const auto found =
        identify(log, segment, how, {.place = place, .offset = offset, .limit = segment.bytes});
    if (!found) return unexpected(found.error());
    const Result<void, Error> damage = passed;
    if (*found) place.entry_bytes = static_cast<std::size_t>((*found)->entry_bytes);
    if (!*found || !add((*found)->entry.header, (*found)->entry.payload_bytes)) return damage;
    passed = damage;
    place.position += place.entry_bytes;
    place.index = (*found)->entry.header.index + 1;
  }
}

Result<Segments::Blocks, Error> Segments::read_blocks(const Log& log, const Segment& segment,
                                                      const How& how) {
  const std::string path = index_path_of(log.id, segment);
  const auto count = static_cast<std::size_t>(segment.index_entries);
  const std::size_t bytes_min = kIndexHeaderBytes + count * kIndexEntryBytes;
  const std::size_t bytes_max = bytes_min + (segment.sealed ? (count + 1) * kIndexEntryBytes : 0);
  const auto read = read_as(how, path, 0, bytes_max, bytes_min);
  if (!read && !read.error().is_damage()) return unexpected(read.error());
  if (!read) return Blocks{.damage = fmt::format("{} is missing, too short or unreadable", path)};
  Blocks blocks;
  bool is_sound = is_index_header(read->bytes(), log.id, segment.first());
  bool is_complete = !segment.sealed;
  for (std::size_t at = kIndexHeaderBytes;
       at + kIndexEntryBytes <= read->size() && (at < bytes_min || !is_complete); at += kIndexEntryBytes) {
    const auto entry = decode_index_entry(read->bytes().subspan(at));
    is_sound = is_sound && entry;
    if (entry && entry->type == IndexEntryType::kFooter) is_complete = true;
    if (entry && entry->type == IndexEntryType::kBlock && at < bytes_min) blocks.sound.push_back(*entry);
  }
  // A full disk may have had no room for the footer. Only a start needs it, and makes it anew.
  if (!is_sound) blocks.damage = fmt::format("{} does not match its checksums", path);
  return blocks;
}

// A header that is beyond correction says little that the write-ahead log and the index do not know.
Result<std::optional<SegmentHeader>, Error> Segments::read_header(const Log& log, const Segment& segment) {
  const std::string path = path_of(log.id, segment);
  auto read = read_at(path, 0, kSegmentHeaderBytes);
  if (!read && read.error().code == ErrorCode::kUnreadable) read = read_at(path, 0, kSegmentHeaderBytes);
  if (!read && !read.error().is_damage()) return unexpected(read.error());
  std::vector<std::byte> bytes = read ? changeable(read->bytes()) : std::vector<std::byte>();
  std::optional<SegmentHeader> header = decode_segment_header(bytes);
  if (header) return header;
  correct_one_bit(bytes, [&] { return (header = decode_segment_header(bytes)).has_value(); });
  suspect_whole(log, segment,
                read ? damaged(path, 0, "the file header does not match its checksum") : read.error());
  return header;
}

void Segments::suspect_whole(const Log& log, const Segment& segment, const Error& error) {
  suspect_({.log_id = log.id,
            .from = segment.first(),
            .to = segment.first(),
            .why = error.message,
            .remedy = Remedy::kCopy,
            .bytes_beyond = Suspicion::kAll});
}

Result<void, Error> Segments::replace_index(const Log& log, Segment& segment, const Segment& counted,
                                            const Indexer& indexer) {
  segment.index_entries = counted.index_entries;
  segment.bytes_since_index = counted.bytes_since_index;
  return write_new_index(log.id, segment, indexer);
}

}  // namespace kontiki::storage
