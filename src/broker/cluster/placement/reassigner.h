// Reassigner: moves the partitions that this shard leads to their target replicas in the metadata, and
// reports the end of each reassignment. Every leader does it for its partitions, so the next leader
// continues, and only the metadata and the group's log have to remember anything
// (docs/design/consensus.md).
//
// Owned by the ShardBroker, used only on its shard. Costs nothing while nothing is reassigned.
#pragma once

#include "model/ids.h"
#include "multiraft/member_change.h"

#include <cstdint>
#include <unordered_map>

namespace kontiki::broker {

class ShardContext;

class Reassigner {
 public:
  static constexpr std::int64_t kTurnUs = 100'000;

  explicit Reassigner(ShardContext& shard) : shard_(shard) {}

  // The metadata changed: there may be something to do.
  void wake();

 private:
  struct Change {
    multiraft::MemberChange members;
    bool reporting = false;  // that it came true, to the metadata
  };

  void turn();
  void drive(LogId log_id);
  void report(LogId log_id, std::uint64_t number, Term term);

  ShardContext& shard_;
  std::unordered_map<LogId, Change> changes_;  // Bound: the partitions that are being reassigned
  bool armed_ = false;
};

}  // namespace kontiki::broker
