// OffsetBitmap: a set of millions of offsets. One takes a bit among close neighbours, and two bytes otherwise. A value.
// The layout follows Chambi et al., "Better bitmap performance with Roaring bitmaps" (2016).
#pragma once

#include "base/bytes_io.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

namespace kontiki::share {

// No offset is negative.
class OffsetBitmap {
 public:
  bool empty() const { return chunks_.empty(); }
  std::int64_t count() const { return count_; }
  std::size_t saved_bytes() const { return saved_bytes_; }
  bool contains(Offset offset) const;
  std::optional<Offset> next(Offset from) const;  // the first one from there on
  // Requires that it is not empty.
  Offset highest() const;
  std::int64_t count_in(Offset first, Offset last) const;

  void insert(Offset offset);
  std::int64_t erase(Offset first, Offset last);  // the value is how many there were

  void write(ByteWriter& out) const;
  bool read(ByteReader& in);  // false, and an unspecified value, on bytes that write() does not make
  friend bool operator==(const OffsetBitmap&, const OffsetBitmap&) = default;

 private:
  // The offsets that differ only in their last 16 bits. `first` and `last` are such bits.
  struct Chunk {
    // Invariant: `words` is used exactly if there are too many offsets for a list.
    std::vector<std::uint16_t> list = {};  // rising
    std::vector<std::uint64_t> words = {};
    std::size_t count = 0;

    std::optional<std::size_t> next(std::size_t first) const;
    std::size_t count_in(std::size_t first, std::size_t last) const;
    void insert(std::size_t low);
    void erase(std::size_t first, std::size_t last);
    std::size_t saved_bytes() const;
    friend bool operator==(const Chunk&, const Chunk&) = default;
  };

  std::map<std::int64_t, Chunk> chunks_;  // By their first offset. Invariant: none is empty.
  std::int64_t count_ = 0;                // Derived.
  std::size_t saved_bytes_ = 0;           // Derived.
};

}  // namespace kontiki::share
