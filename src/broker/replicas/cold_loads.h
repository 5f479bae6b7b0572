// ColdLoads: the running loads of records that only the disk has, and the fetches that wait for them. Another
// thread does the loading, so that the shard does not block. Owned by a PartitionReader.
#pragma once

#include "broker/replicas/missing.h"

#include <map>
#include <memory>
#include <vector>

namespace kontiki::broker {

class ColdLoads {
 public:
  struct Load {
    Offset offset;  // of the fetch
    storage::Piece piece;
    std::vector<env::Task> waiting;
  };

  // Both return null if no such load runs.
  std::shared_ptr<Load> for_offset(Offset offset) const;
  std::shared_ptr<Load> covering(const storage::Piece& piece) const;
  // Whether a load may begin for which no fetch waits yet.
  bool may_load_ahead() const { return loads_.size() < kLoadsAheadMax; }
  // True after many loads in a row for this offset: the page cache does not keep the data, so the shard has to
  // read it itself.
  bool is_futile(Offset offset) const;

  std::shared_ptr<Load> begin(Offset offset, const storage::Piece& piece);
  void end(const std::shared_ptr<Load>& load) { std::erase(loads_, load); }
  void was_read(Offset offset) { in_a_row_.erase(offset); }
  bool is_empty() const { return loads_.empty() && in_a_row_.empty(); }

 private:
  static constexpr std::size_t kLoadsAheadMax = 2;
  static constexpr std::size_t kCountsMax = 64;
  static constexpr unsigned kInARowMax = 16;  // index, place and payload are three

  std::vector<std::shared_ptr<Load>> loads_;
  std::map<Offset, unsigned> in_a_row_;
};

}  // namespace kontiki::broker
