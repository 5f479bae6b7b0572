// Store: reads held segments, by index and by offset.
#include "storage/store_parts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

// Of commands that one read by offset passes; then it tells how far it has come.
constexpr std::size_t kHeldPassedBytesMax = 128u << 10;

std::size_t held_chunk_bytes(std::size_t bytes_max) {
  return std::clamp<std::size_t>(bytes_max, 28u << 10, 1u << 20) + 4096;
}

}  // namespace

Result<HeldPiece, Error> Store::read_held(LogId log_id, Index first, Index last, std::size_t bytes_max,
                                          Wait wait) {
  Log& log = parts_->find(log_id);
  if (log.damage) return unexpected(Error{ErrorCode::kDamaged, *log.damage});
  if (first == Index(0) || first > last || first > log.committed) {
    return unexpected(Error{ErrorCode::kNotFound, fmt::format("log {}: entry {} is not committed here",
                                                              log_id.value, first.value)});
  }
  if (first > log.start.index) {
    auto entries = read(log_id, first, std::min(last, log.committed), bytes_max, wait);
    if (!entries) return unexpected(entries.error());
    const Index reached = entries->back().header.index;
    return HeldPiece{first - 1, reached, std::move(*entries)};
  }
  HeldPiece piece{.after = first - 1, .reached = std::min(last, log.start.index)};
  std::size_t bytes = 0;
  bool is_full = false;
  const auto stops = [&](const EntryHeader&, std::size_t payload_bytes) {
    return is_full = !piece.entries.empty() && bytes + payload_bytes > bytes_max;
  };
  const auto visit = [&](const EntryHeader& header, const Slice& payload) {
    if (header.index > piece.reached) return false;
    if (header.index < first) return true;
    piece.entries.push_back({header, payload});
    bytes += kSegmentEntryBytes + payload.size();
    return header.index < piece.reached;
  };
  const auto passes = [&](const LostEntries& lost) {
    return lost.last < first || lost.first > piece.reached;
  };
  const Segments::How how{
      .chunk_bytes = held_chunk_bytes(bytes_max), .wait = wait, .stops = stops, .passes = passes};
  const std::span<Segment> held = log.held_below_start();
  parts_->note_cold_read(log);
  for (auto segment = std::ranges::lower_bound(held, first, {}, &Segment::last);
       segment != held.end() && segment->first() <= piece.reached; ++segment) {
    Segments::Place place;
    const auto scanned = parts_->segments.scan_after(
        log, *segment, [&](const IndexEntry& block) { return block.index <= first; }, how, place, visit);
    if (!scanned && (!scanned.error().may_end_read() || piece.entries.empty()))
      return unexpected(scanned.error());
    if (scanned && !is_full) continue;
    piece.reached = piece.entries.back().header.index;
    break;
  }
  return piece;
}

Result<HeldRecords, Error> Store::read_held_records(LogId log_id, Offset from, std::size_t bytes_max,
                                                    Wait wait) {
  Log& log = parts_->find(log_id);
  if (log.damage) return unexpected(Error{ErrorCode::kDamaged, *log.damage});
  if (from < held_start(log_id).next_offset || from >= log.start.next_offset) {
    return unexpected(Error{ErrorCode::kNotFound, fmt::format("log {}: offset {} is not in a held segment",
                                                              log_id.value, from.value)});
  }
  HeldRecords found{.end = from};
  std::size_t bytes = 0, passed_bytes = 0;
  bool is_full = false;
  const auto stops = [&](const EntryHeader& header, std::size_t payload_bytes) {
    if (header.kind == EntryKind::kData)
      return is_full = !found.entries.empty() && bytes + payload_bytes > bytes_max;
    passed_bytes += kSegmentEntryBytes + payload_bytes;
    return is_full = found.end > from && passed_bytes > kHeldPassedBytesMax;
  };
  const auto visit = [&](const EntryHeader& header, const Slice& payload) {
    if (header.kind == EntryKind::kData && header.next_offset() > from) {
      found.entries.push_back({header, payload});
      bytes += payload.size();
    }
    found.end = std::max(found.end, header.next_offset());
    return true;
  };
  const auto passes = [&](const LostEntries& lost) { return !lost.has_offsets() || lost.to <= from; };
  const Segments::How how{
      .chunk_bytes = held_chunk_bytes(bytes_max), .wait = wait, .stops = stops, .passes = passes};
  const std::span<Segment> held = log.held_below_start();
  parts_->note_cold_read(log);
  for (auto segment = std::ranges::upper_bound(held, from, {}, &Segment::next_offset); segment != held.end();
       ++segment) {
    found.end = std::max(found.end, segment->prev.next_offset);
    if (found.end >= segment->next_offset) continue;
    Segments::Place place;
    const auto scanned = parts_->segments.scan_after(
        log, *segment, [at = found.end](const IndexEntry& block) { return block.offset <= at; }, how, place,
        visit);
    if (!scanned && (!scanned.error().may_end_read() || found.end == from))
      return unexpected(scanned.error());
    if (!scanned || is_full) return found;
  }
  found.end = log.start.next_offset;
  return found;
}

}  // namespace kontiki::storage
