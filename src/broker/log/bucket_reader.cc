#include "broker/log/bucket_reader.h"

#include "broker/log/object_dates.h"
#include "model/record_batch.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <span>
#include <utility>

namespace kontiki::broker {
namespace {

// So many pieces and indexes are on their way or ready for each reader.
constexpr std::size_t kPartsReadAhead = 12;

// Requires that batches_of_piece() has accepted the batch.
EntryHeader header_of_tiered(const Slice& bytes) {
  const RecordBatchView batch = *RecordBatchView::parse(bytes.bytes());
  return {.index = {},
          .term = {},
          .base_offset = batch.base_offset(),
          .offset_count = static_cast<std::uint32_t>(batch.last_offset_delta()) + 1,
          .max_timestamp = batch.max_timestamp(),
          .kind = EntryKind::kData};
}

// The batches that have an offset of the range.
std::span<const Slice> tiered_batches_in(const std::vector<Slice>& batches, Offset from, Offset end) {
  const auto first = std::ranges::partition_point(
      batches, [from](const Slice& one) { return header_of_tiered(one).next_offset() <= from; });
  return {first, std::partition_point(first, batches.end(), [end](const Slice& one) {
            return header_of_tiered(one).base_offset < end;
          })};
}

// The batches that version 0.6 has left out of the time of an object or a piece are taken to be no newer than the next
// one with a time. So a lookup reads about one more piece, and not the whole history.
bool may_reach_time(auto next, auto end, std::int64_t time_ms, auto newest_ms_of) {
  next = std::find_if(next, end, [&](const auto& one) { return newest_ms_of(one) >= 0; });
  return next == end || newest_ms_of(*next) >= time_ms;
}

}  // namespace

// Offsets between two rows had records whose object is lost. Passing them would hide the loss.
Result<std::size_t, BucketReader::Stop> BucketReader::row_at(Offset offset) {
  const std::size_t row = tier_.row_from(offset);
  const Offset next = row < tier_.rows().size() ? std::min(tier_.rows()[row].name.first, end_) : end_;
  if (next <= offset) return row;
  downloads_.note_missing(log_id_, offset, next, "no object in the bucket is known to have them");
  return unexpected(Stop::kFailed);
}

Result<BucketReader::Content, BucketReader::Stop> BucketReader::need(std::size_t row,
                                                                     const ObjectPiece* piece, Offset from) {
  Downloads::Found found = downloads_.need({log_id_, tier_.rows()[row], piece});
  if (found.content != nullptr) return std::move(found.content);
  if (found.failure == Downloads::Failure::kObject)
    downloads_.note_missing(log_id_, from, piece == nullptr ? end_of(row) : std::min(piece->end, end_of(row)),
                            found.message);
  return unexpected(found.failure == Downloads::Failure::kNone ? Stop::kPending : Stop::kFailed);
}

Result<BucketReader::Batches, BucketReader::Stop> BucketReader::read(Offset from, std::size_t bytes) {
  const auto row = row_at(from);
  if (!row) return unexpected(row.error());
  const auto footer = need(*row, nullptr, from);
  if (!footer) return unexpected(footer.error());
  const std::vector<ObjectPiece>& pieces = (*footer)->index.pieces;
  const std::size_t number = (*footer)->index.piece_from(from);
  Batches read{.entries = {}, .end = end_of(*row)};
  if (number < pieces.size()) {
    const ObjectPiece& piece = pieces[number];
    const auto content = need(*row, &piece, from);
    if (content || content.error() == Stop::kPending) read_ahead(*row, from);
    if (!content) return unexpected(content.error());
    if (number + 1 < pieces.size()) read.end = std::min(read.end, piece.end);
    std::size_t taken = 0;
    for (const Slice& batch : tiered_batches_in((*content)->batches, from, read.end)) {
      if (taken > 0 && taken + batch.size() > bytes) {
        read.end = read.entries.back().header.next_offset();
        break;
      }
      read.entries.push_back({header_of_tiered(batch), batch});
      taken += batch.size();
    }
    if (read.end >= std::min(piece.end, end_of(*row)))
      downloads_.passed({log_id_, tier_.rows()[*row], &piece});
  }
  if (read.end == end_of(*row)) downloads_.passed({log_id_, tier_.rows()[*row]});
  downloads_.note_read(log_id_, from, read.end);
  return read;
}

void BucketReader::read_ahead(std::size_t row, Offset from) {
  std::size_t parts = 0;
  for (; row < tier_.rows().size() && tier_.rows()[row].name.first < end_ && parts < kPartsReadAhead; ++row) {
    const partition::ObjectRow& object = tier_.rows()[row];
    const Content footer = downloads_.expect({log_id_, object});
    if (footer == nullptr) {
      parts += object.bytes / kObjectPieceBytes + 1;
      continue;
    }
    ++parts;
    for (const ObjectPiece& piece : std::span(footer->index.pieces).subspan(footer->index.piece_from(from))) {
      downloads_.expect({log_id_, object, &piece});
      if (++parts >= kPartsReadAhead || piece.end >= end_of(row)) break;
    }
  }
}

Result<std::int64_t, BucketReader::Stop> BucketReader::newest_of(std::size_t row) {
  const partition::ObjectRow& object = tier_.rows()[row];
  if (!may_hide_times(object)) return object.name.newest_ms;
  Downloads::Dating& dating = downloads_.dating_of(log_id_, object.name);
  while (dating.next < end_of(row)) {
    const auto batches = read(dating.next, std::numeric_limits<std::size_t>::max());
    if (!batches) return unexpected(batches.error());
    for (const Entry& entry : batches->entries)
      dating.newest_ms = std::max(dating.newest_ms, entry.header.max_timestamp);
    dating.next = batches->end;
  }
  return dating.newest_ms;
}

// A range that lies wholly behind `from` and below the end has a record with its largest timestamp. So no older batch is the newest.
Result<std::optional<Entry>, BucketReader::Stop> BucketReader::find(Offset& from, std::int64_t time_ms,
                                                                    bool wants_newest) {
  const auto& rows = tier_.rows();
  for (std::size_t row = tier_.row_from(from); wants_newest && row < rows.size(); ++row)
    if (rows[row].name.first > from && rows[row].name.end == end_of(row))
      time_ms = std::max(time_ms, rows[row].name.newest_ms);
  while (from < end_) {
    const auto row = row_at(from);
    if (!row) return unexpected(row.error());
    const auto object = rows.begin() + static_cast<std::ptrdiff_t>(*row);
    const bool is_dated = object->name.newest_ms >= 0;
    const auto newest_ms = is_dated ? Result<std::int64_t, Stop>(object->name.newest_ms) : newest_of(*row);
    if (!newest_ms) return unexpected(newest_ms.error());
    if (*newest_ms >= time_ms || (is_dated && may_hide_times(*object) &&
                                  may_reach_time(std::next(object), rows.end(), time_ms,
                                                 [](const auto& one) { return one.name.newest_ms; }))) {
      auto found = find_in(*row, from, time_ms, wants_newest);
      if (!found || *found) return found;
    }
    from = end_of(*row);
  }
  return std::nullopt;
}

Result<std::optional<Entry>, BucketReader::Stop> BucketReader::find_in(std::size_t row, Offset& from,
                                                                       std::int64_t time_ms,
                                                                       bool wants_newest) {
  const auto footer = need(row, nullptr, from);
  if (!footer) return unexpected(footer.error());
  const Offset end = end_of(row);
  const auto pieces = std::span((*footer)->index.pieces).subspan((*footer)->index.piece_from(from));
  for (std::size_t later = 1; wants_newest && later < pieces.size() && pieces[later].end <= end; ++later)
    time_ms = std::max(time_ms, pieces[later].newest_ms);
  const bool hides_times = may_hide_times(tier_.rows()[row]);
  for (auto next = pieces.begin(); next != pieces.end() && from < end;) {
    const ObjectPiece& piece = *next++;
    if (piece.newest_ms >= time_ms || piece.newest_ms < 0 ||
        (hides_times &&
         may_reach_time(next, pieces.end(), time_ms, [](const auto& one) { return one.newest_ms; }))) {
      const auto content = need(row, &piece, from);
      if (!content) return unexpected(content.error());
      downloads_.passed({log_id_, tier_.rows()[row], &piece});
      const std::span<const Slice> batches = tiered_batches_in((*content)->batches, from, end);
      for (std::size_t later = 1; wants_newest && later < batches.size(); ++later)
        time_ms = std::max(time_ms, header_of_tiered(batches[later]).max_timestamp);
      for (const Slice& batch : batches)
        if (const EntryHeader header = header_of_tiered(batch); header.max_timestamp >= time_ms)
          return Entry{header, batch};
    }
    from = std::min(piece.end, end);
  }
  return std::nullopt;
}

}  // namespace kontiki::broker
