// LevelCall: asks a broker for the highest feature level that it offers. Below metadata::kLevelMin the answer also decides
// whether this broker may run. Used on shard 0.
#pragma once

#include "broker/cluster/peer_call.h"

#include <cstdint>
#include <functional>
#include <optional>

namespace kontiki::broker {

struct LevelCall : NoFields {
  static constexpr PeerCall kKind = PeerCall::kLevel;
  using Answer = std::uint32_t;
};
void serve(ShardContext& at, LevelCall call, CallDone<LevelCall> done);

// `done` gets nothing if the broker does not answer. The process ends if both the cluster and that peer are below
// metadata::kLevelMin.
void ask_level(ShardContext& first, NodeId broker,
               std::move_only_function<void(std::optional<std::uint32_t>)> done);

// Comes before each command for the metadata's leader, so that this broker ends before it has changed an older cluster.
// `done` may run at once.
void check_level_of_leader(ShardContext& first, NodeId leader,
                           std::move_only_function<void(bool has_answered)> done);

}  // namespace kontiki::broker
