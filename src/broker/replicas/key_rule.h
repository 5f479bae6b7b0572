// The changes by which an ordered queue learns its partitioner. See docs/design/paths.md.
#pragma once

#include "broker/intake/key_places.h"

#include <cstdint>
#include <functional>
#include <span>

namespace kontiki::broker {

class ShardContext;

// Submits a change of KeyPlaces, and logs it if it applies. `done` once, whatever the result.
void learn_key_rule(ShardContext& shard, metadata::SetTopicConfigs change, bool is_guess,
                    std::move_only_function<void()> done);

// The source of a move settles the rule before it plans, because the target cannot refuse a moved batch. Owned by the
// source, and used only on its shard.
class KeyRuleOfMoves {
 public:
  // True if all partitioners of the queue agree on each key. Otherwise it asks for that, and the caller tries later.
  bool settle(ShardContext& shard, intake::KeyPlaces places, std::span<const intake::KeyAtSource> keys);

 private:
  std::int64_t guess_us_ = 0;      // monotonic; 0: no guess is waiting
  std::int64_t ask_again_us_ = 0;  // monotonic
};

}  // namespace kontiki::broker
