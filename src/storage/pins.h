// Pins: bytes of files that another thread has read for a reader, and that stay in memory while the reader keeps them.
// They serve a reader whose data leaves the page cache before it is read. A failed load is kept too, so the read
// fails at the same place as one that waits for the device.
//
// A reader owns its Pins. The FileCache owns the PinTable, which knows the Pins of the shard. Both stay on that shard.
#pragma once

#include "base/slice.h"
#include "env/disk.h"
#include "storage/store_types.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::storage {

struct Pin {
  std::string path;
  env::ByteRange range;
  std::optional<env::DiskResult<Slice>> loaded{};  // none while the load runs; short where the file ends
};

class Pins {
  friend class PinTable;
  std::vector<std::shared_ptr<Pin>> pins_;  // oldest first
};

class PinTable {
 public:
  static constexpr std::size_t kReadersMax = 16;
  // Of one reader; then its oldest pin goes. A lookup by time may need a dozen in each of two segments.
  static constexpr std::size_t kPinsMax = 48;

  // Counts the calls of forget(). A Piece from before such a call may describe another file.
  std::uint64_t generation() const { return generation_; }
  // Adds a pin for the bytes that the read of `piece` asked for. The caller loads it. If the table is full, the reader
  // that has been idle longest loses its pins. Null if all readers have a load running, or if the piece is outdated.
  std::shared_ptr<Pin> add(const std::shared_ptr<Pins>& reader, const Piece& piece);
  // As env::File::read. None unless a pin covers the first `bytes_min` bytes. A failure is returned once.
  std::optional<env::DiskResult<std::size_t>> read(const std::string& path, std::uint64_t at,
                                                   std::span<std::byte> into, std::size_t bytes_min);
  // The files whose paths begin so are removed or replaced.
  void forget(std::string_view prefix);

 private:
  bool make_room();

  std::vector<std::weak_ptr<Pins>> readers_;  // in the order of their last add()
  std::uint64_t generation_ = 0;
};

}  // namespace kontiki::storage
