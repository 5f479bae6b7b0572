// Tombstones: the metadata's leader empties the folders of deleted topics. It does so several times, because an upload may
// land late, and then lets the metadata forget the topic. Tiers owns it, and uses it only on shard 0.
#pragma once

#include "broker/tier/sweep.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

namespace kontiki::broker {

class Tombstones {
 public:
  explicit Tombstones(ShardContext& shard) : shard_(shard) {}

  // Runs once a second.
  void tend();

 private:
  // Both times are monotonic, so a restart only makes the tombstone last longer.
  struct Progress {
    std::int64_t seen_us = 0;
    std::int64_t due_us = 0;
  };

  void sweep_next();
  void swept(const TopicId& id, std::int64_t begun_us, bool has_succeeded);

  ShardContext& shard_;
  // Invariant: after tend(), it has the tombstones of the metadata.
  std::map<TopicId, Progress> progress_;
  std::unique_ptr<Sweep> sweep_;
};

}  // namespace kontiki::broker
