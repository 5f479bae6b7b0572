// Pieces: collects the bytes of one write or one send as Slices. Short runs are copied into blocks, and a full block is
// never copied again. A plain value; its user bounds it.
#pragma once

#include "base/slice.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki {

class Pieces {
 public:
  static constexpr std::size_t kCopiedBytesMax = 512;  // a copy of so many costs less than one more piece

  void copy(Bytes bytes);
  // Copies a short slice, and shares a longer one. crc() does not read a shared slice whose own CRC-32C is known.
  void add(const Slice& slice, std::optional<std::uint32_t> known_crc = std::nullopt);

  std::size_t bytes() const { return bytes_; }
  std::uint32_t crc() const;  // the CRC-32C of all bytes
  // Leaves this object empty, and without memory. No piece is empty.
  std::vector<Slice> take();

 private:
  struct KnownCrc {
    std::size_t piece;
    std::uint32_t crc;
  };
  void begin_block(std::size_t bytes_min);
  void end_piece();

  std::vector<Slice> pieces_;
  std::vector<KnownCrc> known_crcs_;  // in the order of the pieces
  Buffer block_;
  // The bytes of block_ that are in no piece yet.
  std::size_t begin_ = 0;
  std::size_t end_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace kontiki
