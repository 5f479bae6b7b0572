// KeptSeeds: the seeds once they are kept for good, and the data folders that take part no more. A value; part of the
// Cluster. See "After the founding" in docs/design/consensus.md.
#pragma once

#include "base/bytes_io.h"
#include "metadata/changes.h"
#include "metadata/command.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string_view>
#include <vector>

namespace kontiki::metadata {

class KeptSeeds {
 public:
  // The registered brokers, which the Cluster owns.
  using Nodes = std::map<NodeId, Node>;

  const std::vector<KeptSeed>& all() const { return seeds_; }
  const std::deque<RetiredFolder>& retired() const { return retired_; }
  bool is_vacant(std::int32_t seed_slot) const;
  std::size_t founders(const Nodes& nodes) const;

  // `level` is the cluster's feature level.
  Error check(const KeepSeeds& command, std::uint32_t level) const;
  // It gives the registered brokers their slots.
  void keep(const KeepSeeds& command, Nodes& nodes, ApplyResult& result);
  Error check_registration(const Node& node, const Nodes& nodes) const;
  // The result is kNoSlot unless a vacant slot has this address.
  std::int32_t take_vacant_slot(NodeId broker, std::string_view peer_address);
  // It does nothing before the seeds are kept.
  void retire(const Uuid& folder, bool is_removed);

  bool read(ByteReader& in, const Nodes& nodes);
  friend bool operator==(const KeptSeeds&, const KeptSeeds&) = default;

 private:
  // Invariant: unless it is empty, a node's seed slot names that node.
  std::vector<KeptSeed> seeds_;
  // The oldest is first. Bounded by limits::kRetiredFoldersMax.
  std::deque<RetiredFolder> retired_;
};

}  // namespace kontiki::metadata
