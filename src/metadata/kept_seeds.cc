#include "metadata/kept_seeds.h"

#include "base/limits.h"
#include "metadata/fields.h"
#include "metadata/replay_levels.h"
#include "metadata/seeds.h"

#include <algorithm>
#include <utility>

namespace kontiki::metadata {

bool KeptSeeds::is_vacant(std::int32_t seed_slot) const {
  return seed_slot >= 0 && static_cast<std::size_t>(seed_slot) < seeds_.size() &&
         seeds_[static_cast<std::size_t>(seed_slot)].broker == kNoNode;
}

std::size_t KeptSeeds::founders(const Nodes& nodes) const {
  const auto vacant = static_cast<std::size_t>(std::ranges::count(seeds_, kNoNode, &KeptSeed::broker));
  return std::min(seeds_.size(), nodes.size() + vacant);
}

Error KeptSeeds::check(const KeepSeeds& command, std::uint32_t level) const {
  if (level < kLevelOfKeptSeeds || !seeds_.empty()) return Error::kInvalidRequest;
  const auto seeds = Seeds::of(command.addresses);
  return seeds && seeds->addresses() == command.addresses ? Error::kNone : Error::kInvalidRequest;
}

// A registration names its slot in the list of its own time, which may have been another.
void KeptSeeds::keep(const KeepSeeds& command, Nodes& nodes, ApplyResult& result) {
  for (const std::string& address : command.addresses) seeds_.push_back({address, kNoNode});
  for (auto& [id, node] : nodes) {
    const std::int32_t slot = node.seed_slot == kNoSlot ? kNoSlot : take_vacant_slot(id, node.peer_address);
    if (std::exchange(node.seed_slot, slot) != slot) result.changes.emplace_back(NodeChanged{id});
  }
}

std::int32_t KeptSeeds::take_vacant_slot(NodeId broker, std::string_view peer_address) {
  const auto normal = normal_address(peer_address);
  for (std::size_t slot = 0; normal && slot < seeds_.size(); ++slot) {
    if (seeds_[slot].broker != kNoNode || seeds_[slot].address != *normal) continue;
    seeds_[slot].broker = broker;
    return static_cast<std::int32_t>(slot);
  }
  return kNoSlot;
}

// The leader takes a registration only from the folder that it has admitted (multiraft/peers/admission.h).
Error KeptSeeds::check_registration(const Node& node, const Nodes& nodes) const {
  if (std::ranges::count(retired_, node.incarnation, &RetiredFolder::folder) != 0)
    return Error::kFolderRetired;
  for (const auto& [id, other] : nodes)
    if (id != node.id && other.incarnation == node.incarnation) return Error::kPeerAddressInUse;
  return nodes.contains(node.id) || nodes.size() < limits::kNodesMax ? Error::kNone : Error::kLimit;
}

void KeptSeeds::retire(const Uuid& folder, bool is_removed) {
  if (seeds_.empty()) return;
  if (retired_.size() >= limits::kRetiredFoldersMax) retired_.pop_front();
  retired_.push_back({folder, is_removed});
}

bool KeptSeeds::read(ByteReader& in, const Nodes& nodes) {
  if (!read_fields(in, MetadataFields{}, seeds_, retired_)) return false;
  if (seeds_.empty()) return retired_.empty();
  std::vector<std::string> addresses(seeds_.size());
  std::ranges::transform(seeds_, addresses.begin(), &KeptSeed::address);
  const auto seeds = Seeds::of(addresses);
  if (!seeds || seeds->addresses() != addresses || retired_.size() > limits::kRetiredFoldersMax) return false;
  return std::ranges::all_of(nodes, [&](const auto& one) {
    const auto slot = static_cast<std::size_t>(one.second.seed_slot);
    return one.second.seed_slot == kNoSlot || (slot < seeds_.size() && seeds_[slot].broker == one.first);
  });
}

}  // namespace kontiki::metadata
