#include "model/object_bytes.h"

#include "base/bytes_io.h"
#include "base/check.h"
#include "base/crc32c.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki {
namespace {

// These are the letters "KOBJ".
constexpr std::uint32_t kObjectMagic = 0x4A424F4B;
constexpr std::uint16_t kObjectVersion = 1;
constexpr std::size_t kObjectRowBytes = 24;
// The fields behind the index: the offsets, the id, the count of pieces, the CRC, the version and the magic number.
constexpr std::size_t kObjectTrailerBytes = 8 + 8 + 8 + 4 + 4 + 2 + 4;
constexpr std::size_t kObjectUncheckedBytes = 4 + 2 + 4;
static_assert((kObjectBytes / kObjectPieceBytes + 1) * kObjectRowBytes + kObjectTrailerBytes <=
              kObjectFooterBytesMax);

Offset end_of_batch(const RecordBatchView& batch) {
  return batch.base_offset() + std::int64_t{batch.last_offset_delta()} + 1;
}

unexpected<std::string> damaged_object(std::string_view what) {
  return unexpected(fmt::format("is damaged: {}", what));
}

}  // namespace

Result<ObjectIndex, std::string> ObjectIndex::read(const ObjectName& name, std::uint64_t object_bytes,
                                                   Bytes tail) {
  if (tail.size() < kObjectTrailerBytes || tail.size() > object_bytes)
    return damaged_object("it is too short");
  ByteReader trailer(tail.last(kObjectTrailerBytes));
  const Offset first(trailer.fixed<std::int64_t>());
  const Offset end(trailer.fixed<std::int64_t>());
  const ObjectId id(trailer.fixed<std::uint64_t>());
  const std::uint64_t count = trailer.fixed<std::uint32_t>();
  const auto crc = trailer.fixed<std::uint32_t>();
  const auto version = trailer.fixed<std::uint16_t>();
  if (trailer.fixed<std::uint32_t>() != kObjectMagic) return damaged_object("it ends without a footer");
  if (version != kObjectVersion)
    return unexpected(fmt::format("has the format {}, which this version of Kontiki cannot read", version));
  const std::uint64_t footer_bytes = count * kObjectRowBytes + kObjectTrailerBytes;
  if (footer_bytes > tail.size()) return damaged_object("its index is cut short");
  const Bytes checked = tail.last(footer_bytes).first(footer_bytes - kObjectUncheckedBytes);
  if (crc32c(checked) != crc) return damaged_object("the checksum of its index is wrong");
  if (first != name.first || end != name.end || id != name.id)
    return damaged_object("its footer belongs to another object");
  ObjectIndex index;
  ByteReader rows(checked);
  std::uint64_t at = 0;
  Offset before = first;
  while (index.pieces.size() < count) {
    const ObjectPiece piece{.end = Offset(rows.fixed<std::int64_t>()),
                            .newest_ms = rows.fixed<std::int64_t>(),
                            .at = at,
                            .bytes = rows.fixed<std::uint32_t>(),
                            .crc = rows.fixed<std::uint32_t>()};
    if (piece.end <= before || piece.end > end || piece.bytes == 0)
      return damaged_object("its index is out of order");
    before = piece.end;
    at += piece.bytes;
    index.pieces.push_back(piece);
  }
  if (at + footer_bytes != object_bytes) return damaged_object("its size differs from that in its index");
  return index;
}

std::size_t ObjectIndex::piece_from(Offset offset) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(pieces, offset, {}, &ObjectPiece::end) -
                                  pieces.begin());
}

Result<std::vector<Slice>, std::string> batches_of_piece(const ObjectPiece& piece, const Slice& bytes) {
  if (bytes.size() != piece.bytes || crc32c(bytes.bytes()) != piece.crc)
    return damaged_object(fmt::format("the checksum of the piece at byte {} is wrong", piece.at));
  std::vector<Slice> batches;
  Offset before(0);
  for (std::size_t at = 0; at < bytes.size(); at += batches.back().size()) {
    const auto batch = RecordBatchView::parse(bytes.bytes().subspan(at));
    if (!batch || batch->base_offset() < before || batch->last_offset_delta() < 0 ||
        batch->last_offset_delta() >= piece.end - batch->base_offset())
      return damaged_object(fmt::format("it has no valid batch at byte {}", piece.at + at));
    before = end_of_batch(*batch);
    batches.push_back(bytes.sub(at, batch->size()));
  }
  return batches;
}

Result<std::vector<Slice>, std::string> batches_of_object(const ObjectName& name, const Slice& object) {
  const auto index = ObjectIndex::read(name, object.size(), object.bytes());
  if (!index) return unexpected(index.error());
  std::vector<Slice> all;
  for (const ObjectPiece& piece : index->pieces) {
    const auto batches = batches_of_piece(piece, object.sub(piece.at, piece.bytes));
    if (!batches) return unexpected(batches.error());
    all.insert(all.end(), batches->begin(), batches->end());
  }
  return all;
}

bool ObjectWriter::has_room(std::size_t batch_bytes, std::size_t bytes_max) const {
  return bytes_ == 0 || bytes_ + batch_bytes <= std::min(bytes_max, kObjectBytes);
}

void ObjectWriter::add(const RecordBatchView& batch) {
  CHECK(has_room(batch.size()), "an object has a bound");
  CHECK(pieces_.empty() || batch.base_offset() >= pieces_.back().end, "the batches of an object rise");
  if (pieces_.empty() || pieces_.back().bytes >= kObjectPieceBytes) {
    pieces_.push_back({.end = batch.base_offset(), .at = bytes_});
    parts_.emplace_back();
  }
  ObjectPiece& piece = pieces_.back();
  std::string& part = parts_.back();
  // A string would double its room for the last batch of a piece.
  if (const std::size_t needed = part.size() + batch.size(); needed >= kObjectPieceBytes) {
    std::string whole;
    whole.reserve(needed);
    whole.append(part).swap(part);
  }
  part.append(as_text(batch.bytes()));
  piece.end = end_of_batch(batch);
  piece.newest_ms = std::max(piece.newest_ms, batch.max_timestamp());
  piece.bytes += static_cast<std::uint32_t>(batch.size());
  piece.crc = crc32c(batch.bytes(), piece.crc);
  bytes_ += batch.size();
}

std::int64_t ObjectWriter::newest_ms() const {
  std::int64_t newest_ms = -1;
  for (const ObjectPiece& piece : pieces_) newest_ms = std::max(newest_ms, piece.newest_ms);
  return newest_ms;
}

std::vector<std::string> ObjectWriter::finish(const ObjectName& name) && {
  CHECK(name.is_valid() &&
            (pieces_.empty() || (pieces_.front().end > name.first && pieces_.back().end <= name.end)),
        "the name of an object covers its batches");
  ByteWriter footer;
  for (const ObjectPiece& piece : pieces_) {
    footer.fixed(piece.end.value);
    footer.fixed(piece.newest_ms);
    footer.fixed(piece.bytes);
    footer.fixed(piece.crc);
  }
  footer.fixed(name.first.value);
  footer.fixed(name.end.value);
  footer.fixed(name.id.value);
  footer.fixed(static_cast<std::uint32_t>(pieces_.size()));
  footer.fixed(crc32c(footer.bytes()));
  footer.fixed(kObjectVersion);
  footer.fixed(kObjectMagic);
  parts_.emplace_back(as_text(footer.bytes()));
  return std::move(parts_);
}

}  // namespace kontiki
