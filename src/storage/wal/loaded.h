// Loaded: payloads of kept files that another thread has read from the disk, until the read that asked for
// them takes them. So the shard neither asks the system for them again nor copies them. A payload that finds
// no room here is still in the system's cache. Owned by Segments, used on its shard.
#pragma once

#include "base/slice.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::storage {

class Loaded {
 public:
  static constexpr std::size_t kBytesMax = 8u << 20;

  // A payload is to come. Returns false if there is no room, or if it is expected already.
  bool expect(const std::string& path, std::uint64_t at, std::size_t bytes);
  // Short if it could not be read: the next read says why.
  void arrived(const std::string& path, std::uint64_t at, Slice payload);
  std::optional<Slice> take(const std::string& path, std::uint64_t at, std::size_t bytes);
  // Called now and then: forgets what was there the last time as well. Its reader has gone elsewhere.
  void drop_old();

 private:
  struct Piece {
    std::string path;
    std::uint64_t at = 0;
    std::size_t bytes = 0;
    std::optional<Slice> payload{};  // none: on its way
    bool is_old = false;
  };
  std::vector<Piece>::iterator find(const std::string& path, std::uint64_t at);

  std::vector<Piece> pieces_;  // a few, each of another place
  std::size_t bytes_ = 0;      // of them
};

}  // namespace kontiki::storage
