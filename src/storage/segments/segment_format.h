// The bytes of a segment file and of its sparse index (docs/format/segment.md, index.md). Pure functions and
// values. The readers take hostile bytes.
#pragma once

#include "base/slice.h"
#include "model/entry.h"
#include "model/ids.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::storage {

inline constexpr std::size_t kSegmentHeaderBytes = 64;
inline constexpr std::size_t kSegmentEntryBytes = 48;  // before the payload
inline constexpr std::size_t kKeptPlaceBytes = 24;     // what stands instead of a payload in a kept WAL file
inline constexpr std::uint32_t kFirstKeptVersion = 3;  // version 2 has no such places
inline constexpr std::uint32_t kCompactedVersion = 4;  // nor has this one, and it takes no more entries
inline constexpr std::uint32_t kSegmentVersion = 5;    // several places may share one hole
inline constexpr std::uint32_t kHeldVersion = 6;       // as 4, with gaps between the entries
inline constexpr std::size_t kIndexHeaderBytes = 32;
inline constexpr std::size_t kIndexEntryBytes = 48;

struct SegmentHeader {
  std::uint32_t version = kSegmentVersion;
  LogId log_id;
  LogStart prev;                  // the entry before the first
  std::int64_t compacted_ms = 0;  // wall clock; see Segment
};
inline bool is_known_segment(std::uint32_t version) {
  return version >= 2 && version <= kHeldVersion;
}
inline bool has_kept_places(std::uint32_t version) {
  return version == kFirstKeptVersion || version == kSegmentVersion;
}
inline std::size_t kept_place_bytes(std::uint32_t version) {
  return version == kFirstKeptVersion ? kKeptPlaceBytes - 4 : kKeptPlaceBytes;
}
Slice encode_segment_header(const SegmentHeader& header);
std::optional<SegmentHeader> decode_segment_header(Bytes bytes);

// Where a payload stands that was left in its WAL file (kept_files.h).
struct KeptPlace {
  std::uint64_t file = 0;
  std::uint64_t at = 0;
  std::uint32_t hole_bytes = 0;  // between the place and the next entry of the segment
};
// Returns none if the place does not match its checksum.
std::optional<KeptPlace> decode_kept_place(Bytes bytes, std::uint32_t version, std::size_t payload_bytes);

// The fixed part of an entry; the payload follows. The checksum covers log, length, header and payload.
void encode_segment_entry(LogId log_id, const Entry& entry, std::byte* out);
// That of an entry whose payload is kept elsewhere, and its place.
void encode_kept_entry(LogId log_id, const Entry& entry, const KeptPlace& place, std::byte* out);
struct SegmentEntry {
  std::uint32_t crc = 0;
  std::uint32_t payload_bytes = 0;
  bool is_kept = false;
  EntryHeader header;
  // With its payload or its place, in a segment of that version.
  std::size_t stored_bytes(std::uint32_t version) const {
    return kSegmentEntryBytes + (is_kept ? kept_place_bytes(version) : payload_bytes);
  }
};
// None if a field is impossible. Says nothing about the checksum, which needs the payload.
std::optional<SegmentEntry> decode_segment_entry(Bytes bytes);
bool is_intact(LogId log_id, Bytes entry, const Slice& payload,
               std::optional<std::uint32_t> payload_crc = std::nullopt);
// The entry has this checksum in a segment, with its payload or with a place.
bool has_checksum(LogId log_id, const Entry& entry, std::uint32_t crc);

enum class IndexEntryType : std::uint8_t {
  kBlock = 0,  // an entry of the segment, about one per index_interval_bytes
  kSummary =
      1,  // repeats the first entry of each term and each configuration entry, once the segment is sealed
  kFooter = 2,  // the last one of a sealed segment's index
};
struct IndexEntry {
  IndexEntryType type = IndexEntryType::kBlock;
  EntryKind kind = EntryKind::kTermStart;
  Index index;                      // footer: the segment's last index
  Term term;                        // footer: its last term
  Offset offset{0};                 // base offset; footer: the next offset after the segment
  std::int64_t max_timestamp = -1;  // of the entries of the segment before this one; footer: of all
  std::uint64_t position = 0;       // byte in the segment; footer: the segment's length
  std::uint16_t first_of_term = 0;  // 1 if the entry before has another term (or is not in this segment)
  std::uint16_t command_share = 0;  // of the bytes before `position`
  friend bool operator==(const IndexEntry&, const IndexEntry&) = default;
};
// The index has 15 bits for the bytes of commands, so it holds their share of all bytes, in 1/32767 and rounded up.
// The bytes that come back are never fewer, and give the same share again.
std::uint16_t command_share(std::uint64_t command_bytes, std::uint64_t all_bytes);
std::uint64_t command_bytes_before(const IndexEntry& entry);
Slice encode_index_header(LogId log_id, Index first);
bool is_index_header(Bytes bytes, LogId log_id, Index first);
void encode_index_entry(const IndexEntry& entry, std::byte* out);
std::optional<IndexEntry> decode_index_entry(Bytes bytes);

}  // namespace kontiki::storage
