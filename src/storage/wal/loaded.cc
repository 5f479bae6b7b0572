#include "storage/wal/loaded.h"

#include <algorithm>
#include <utility>

namespace kontiki::storage {

std::vector<Loaded::Piece>::iterator Loaded::find(const std::string& path, std::uint64_t at) {
  return std::ranges::find_if(pieces_,
                              [&](const Piece& piece) { return piece.at == at && piece.path == path; });
}

bool Loaded::expect(const std::string& path, std::uint64_t at, std::size_t bytes) {
  if (bytes == 0 || bytes_ + bytes > kBytesMax || find(path, at) != pieces_.end()) return false;
  pieces_.push_back({path, at, bytes});
  bytes_ += bytes;
  return true;
}

void Loaded::arrived(const std::string& path, std::uint64_t at, Slice payload) {
  find(path, at)->payload = std::move(payload);
}

std::optional<Slice> Loaded::take(const std::string& path, std::uint64_t at, std::size_t bytes) {
  const auto piece = find(path, at);
  if (piece == pieces_.end() || !piece->payload || piece->payload->size() != bytes) return std::nullopt;
  std::optional<Slice> payload = std::move(piece->payload);
  bytes_ -= piece->bytes;
  pieces_.erase(piece);
  return payload;
}

void Loaded::drop_old() {
  std::erase_if(pieces_, [this](Piece& piece) {
    if (!piece.payload || !std::exchange(piece.is_old, true)) return false;
    bytes_ -= piece.bytes;
    return true;
  });
}

}  // namespace kontiki::storage
