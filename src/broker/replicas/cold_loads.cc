#include "broker/replicas/cold_loads.h"

namespace kontiki::broker {

std::shared_ptr<ColdLoads::Load> ColdLoads::for_offset(Offset offset) const {
  for (const auto& load : loads_)
    if (load->offset == offset) return load;
  return nullptr;
}

std::shared_ptr<ColdLoads::Load> ColdLoads::covering(const storage::Piece& piece) const {
  for (const auto& load : loads_) {
    const storage::Piece& other = load->piece;
    if (other.path == piece.path && other.at <= piece.at && piece.at < other.at + other.bytes) return load;
  }
  return nullptr;
}

bool ColdLoads::is_futile(Offset offset) const {
  const auto count = in_a_row_.find(offset);
  return count != in_a_row_.end() && count->second >= kInARowMax;
}

std::shared_ptr<ColdLoads::Load> ColdLoads::begin(Offset offset, const storage::Piece& piece) {
  if (in_a_row_.size() >= kCountsMax && !in_a_row_.contains(offset)) in_a_row_.erase(in_a_row_.begin());
  ++in_a_row_[offset];
  return loads_.emplace_back(std::make_shared<Load>(offset, piece));
}

}  // namespace kontiki::broker
