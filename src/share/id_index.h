// IdIndex: the offsets of a partition's jobs, by the hashes of their ids. An id takes a little over four bytes. The index
// keeps only a part of each hash, so its owner compares the records. Pure. See docs/design/jobs.md.
#pragma once

#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

namespace kontiki::share {

class IdIndex {
 public:
  static constexpr std::int64_t kChunkOffsets = 65'536;

  // Offsets do not fall. `time_ms` is the time by which retention judges the record.
  void add(Offset offset, std::uint32_t hash, std::int64_t time_ms);
  // The highest `count` offsets below `below` that may have this hash, the highest first.
  std::vector<Offset> find(std::uint32_t hash, Offset below, std::size_t count) const;
  // The rising offsets below `below` that may have one of these hashes.
  std::vector<Offset> find_any(std::vector<std::uint32_t> hashes, Offset below) const;
  std::size_t size() const { return size_; }
  std::size_t bytes() const;

  // A complete chunk.
  struct Span {
    Offset first;
    Offset last;
    std::int64_t newest_ms = 0;
    std::size_t ids = 0;
  };
  std::optional<Span> next_span(Offset from) const;  // the first one that begins there or later
  void keep_only(const Span& span, const std::function<bool(Offset)>& stays);
  void forget_below(Offset offset);  // whole chunks only

 private:
  struct Id {
    std::uint32_t hash = 0;
    std::uint16_t place = 0;  // its distance from the chunk's first offset
  };
  // The high `bits` of a hash choose a bucket. An entry has the low half of the hash, and the place.
  struct Chunk {
    Offset last;
    std::int64_t newest_ms = 0;
    unsigned bits = 0;
    std::vector<std::uint32_t> starts = {};  // of each bucket among the entries, and their end
    std::vector<std::uint32_t> entries = {};

    std::size_t bucket_of(std::uint32_t hash) const { return std::uint64_t{hash} >> (32 - bits); }
    void fill(const std::vector<Id>& ids);
    // Adds the offsets below `below` that may have the hash. The chunk begins at `first`.
    void find(std::uint32_t hash, Offset first, Offset below, std::vector<Offset>& found) const;
  };

  std::map<Offset, Chunk> chunks_;  // By their first offset. Invariant: none is empty.
  std::vector<Id> newest_ids_;      // of the chunk that is not complete, by offset
  Span newest_{Offset(0), Offset(0)};
  std::size_t size_ = 0;  // Derived.
};

}  // namespace kontiki::share
