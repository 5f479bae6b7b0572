#include "base/pieces.h"

#include "base/crc32c.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace kontiki {

void Pieces::copy(Bytes bytes) {
  if (bytes.empty()) return;
  if (bytes.size() > block_.size() - end_) begin_block(bytes.size());
  std::memcpy(block_.span().subspan(end_).data(), bytes.data(), bytes.size());
  end_ += bytes.size();
  bytes_ += bytes.size();
}

void Pieces::add(const Slice& slice, std::optional<std::uint32_t> known_crc) {
  if (slice.size() <= kCopiedBytesMax) return copy(slice.bytes());
  end_piece();
  if (known_crc) known_crcs_.push_back({pieces_.size(), *known_crc});
  pieces_.push_back(slice);
  bytes_ += slice.size();
}

std::uint32_t Pieces::crc() const {
  std::uint32_t all = 0;
  auto known = known_crcs_.begin();
  for (std::size_t i = 0; i < pieces_.size(); ++i) {
    const bool is_known = known != known_crcs_.end() && known->piece == i;
    all = crc32c(pieces_[i].bytes(), all, is_known ? std::optional((known++)->crc) : std::nullopt);
  }
  return crc32c(Bytes(block_.data(), end_).subspan(begin_), all);
}

std::vector<Slice> Pieces::take() {
  end_piece();
  return std::exchange(*this, {}).pieces_;
}

// Blocks grow, up to a size that the allocator still has at hand for each thread.
void Pieces::begin_block(std::size_t bytes_min) {
  constexpr std::size_t kBlockBytesMin = 1000;
  constexpr std::size_t kBlockBytesMax = 14'000;
  end_piece();
  block_ = Buffer(std::max(bytes_min, std::clamp(4 * block_.size(), kBlockBytesMin, kBlockBytesMax)));
  begin_ = end_ = 0;
}

void Pieces::end_piece() {
  if (end_ > begin_) pieces_.emplace_back(block_, begin_, end_ - begin_);
  begin_ = end_;
}

}  // namespace kontiki
