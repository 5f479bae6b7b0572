// The bytes of an object of a tiered topic: whole batches in pieces, and a footer with an index of the pieces. Values, and
// pure functions. Format: docs/format/object.md. An error is the end of a sentence that begins with the object's name.
#pragma once

#include "base/result.h"
#include "base/slice.h"
#include "model/object_name.h"
#include "model/record_batch.h"

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

namespace kontiki {

// Only an object with a single batch may have more bytes of batches.
inline constexpr std::size_t kObjectBytes = 32u << 20;
// A piece ends with the batch that brings it to this size.
inline constexpr std::size_t kObjectPieceBytes = 1u << 20;
// So many bytes from the end of an object hold its whole footer.
inline constexpr std::size_t kObjectFooterBytesMax = 4096;

// An object that covers only a gap or aborted records has just its footer, which is smaller than any batch.
constexpr bool may_have_batches(std::uint64_t object_bytes) {
  return object_bytes > RecordBatchView::kHeaderBytes;
}

struct ObjectPiece {
  // It lies behind the piece's last batch.
  Offset end;
  std::int64_t newest_ms = -1;
  // The piece begins at this byte of the object.
  std::uint64_t at = 0;
  std::uint32_t bytes = 0;
  std::uint32_t crc = 0;

  friend bool operator==(const ObjectPiece&, const ObjectPiece&) = default;
};

struct ObjectIndex {
  // Invariant: their ends rise. An object without batches has none.
  std::vector<ObjectPiece> pieces;

  // `tail` is the end of the object: all of it, or at least kObjectFooterBytesMax. The footer must match the name and the size.
  static Result<ObjectIndex, std::string> read(const ObjectName& name, std::uint64_t object_bytes,
                                               Bytes tail);
  // The number of the first piece that ends above the offset, or the count of the pieces.
  std::size_t piece_from(Offset offset) const;
};

// Checks the bytes of one piece, and returns its batches as parts of them.
Result<std::vector<Slice>, std::string> batches_of_piece(const ObjectPiece& piece, const Slice& bytes);
// The same for a whole object.
Result<std::vector<Slice>, std::string> batches_of_object(const ObjectName& name, const Slice& object);

// Builds one object. It copies the batches, so that they keep no other memory alive.
class ObjectWriter {
 public:
  // A batch of this size would leave the object within `bytes_max`, or would be its first.
  bool has_room(std::size_t batch_bytes, std::size_t bytes_max = kObjectBytes) const;
  // Requires has_room(), and that the batch lies behind all earlier ones.
  void add(const RecordBatchView& batch);
  std::size_t bytes() const { return bytes_; }
  std::int64_t newest_ms() const;
  // Returns the object in parts, of which the footer is the last. The name's offsets must cover the last offset of each batch.
  std::vector<std::string> finish(const ObjectName& name) &&;

 private:
  std::vector<ObjectPiece> pieces_;
  // Invariant: it has the bytes of each piece.
  std::vector<std::string> parts_;
  std::size_t bytes_ = 0;
};

}  // namespace kontiki
