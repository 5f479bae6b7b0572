#include "broker/log/loads.h"

#include <algorithm>
#include <utility>

namespace kontiki::broker {

void LoadGrowth::grow(storage::Piece& piece) {
  storage::Piece& last = piece.payload_bytes > 0 ? last_payloads_ : last_entries_;
  piece.bytes = std::max(piece.bytes, piece.payload_bytes);
  if (piece.path == last.path && piece.at >= last.at && piece.at <= last.at + last.bytes + kGapBytesMax)
    piece.bytes = std::max(piece.bytes, std::min((piece.at == last.at ? 1 : 2) * last.bytes, kBytesMax));
  last = piece;
}

bool Loads::is_loading(const ReadPlace& place) const {
  const auto at = missing_.find(place);
  return at != missing_.end() && at->second.is_loading();
}

void Loads::missed(const ReadPlace& place, storage::Piece piece) {
  if (missing_.size() >= kMissingMax && !missing_.contains(place)) {
    const auto idle =
        std::ranges::find_if(missing_, [](const auto& one) { return !one.second.is_loading(); });
    if (idle != missing_.end()) missing_.erase(idle);
  }
  if (piece.is_for_workers) growth_.grow(piece);
  Missing& missing = missing_[place];
  missing.piece = std::move(piece);
  missing.load = nullptr;
  missing.is_old = false;
  join(missing);
}

void Loads::load_ahead(multiraft::Replica& replica, const ReadPlace& place) {
  const auto running =
      std::ranges::count_if(missing_, [](const auto& one) { return one.second.is_loading(); });
  Missing& missing = missing_.at(place);
  if (missing.load == nullptr && std::cmp_less(running, kAheadMax)) begin(replica, missing);
}

std::vector<env::Task>* Loads::waiters_of(multiraft::Replica& replica, const ReadPlace& place) {
  const auto at = missing_.find(place);
  if (at == missing_.end()) return nullptr;
  Missing& missing = at->second;
  if (missing.load == nullptr) join(missing);
  if (missing.load == nullptr) begin(replica, missing);
  return missing.is_loading() ? &missing.load->waiters : nullptr;
}

// Pins stay until the upkeep, because a request may read one place twice.
void Loads::was_read(const ReadPlace& place) {
  const auto at = missing_.find(place);
  if (at != missing_.end() && at->second.pins == nullptr) missing_.erase(at);
}

void Loads::upkeep() {
  for (auto at = missing_.begin(); at != missing_.end();) {
    const bool is_unused = !at->second.is_loading() && std::exchange(at->second.is_old, true);
    at = is_unused ? missing_.erase(at) : std::next(at);
  }
}

void Loads::join(Missing& missing) const {
  if (missing.loads >= kUnpinnedMax) return;
  const storage::Piece& wanted = missing.piece;
  for (const auto& [place, other] : missing_) {
    if (!other.is_loading() || other.load->is_pinned) continue;
    const storage::Piece& coming = other.load->piece;
    if (coming.path != wanted.path || wanted.at < coming.at || wanted.at >= coming.at + coming.bytes)
      continue;
    missing.load = other.load;
    return;
  }
}

void Loads::begin(multiraft::Replica& replica, Missing& missing) {
  if (missing.loads < kUnpinnedMax)
    ++missing.loads;
  else if (missing.pins == nullptr)
    missing.pins = std::make_shared<storage::Pins>();
  missing.load = std::make_shared<Load>(Load{.piece = missing.piece, .is_pinned = missing.pins != nullptr});
  auto loaded = [load = missing.load] {
    load->is_over = true;
    for (env::Task& task : std::exchange(load->waiters, {})) task();
  };
  replica.load(missing.piece, std::move(loaded), missing.pins);
}

}  // namespace kontiki::broker
