// LevelKeeper: finds out whether all registered brokers know what this program knows, and then has the metadata
// say so for good (metadata::RaiseLevel). During an upgrade some do not yet; what is new waits until the last
// one has its new version. Owned by the ClusterNode, used on shard 0; works while this broker leads the metadata.
//
// It also gives a new cluster its id, after the founders have registered and the level is raised. No broker
// serves a client before the id, so the first answer has all brokers and all features.
#pragma once

#include "broker/cluster/peer_call.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace kontiki::broker {

class ClusterNode;

class LevelKeeper {
 public:
  // A new cluster waits so long for a founder that has gone silent, and then begins without it.
  static constexpr std::int64_t kFounderWaitUs = 10'000'000;

  explicit LevelKeeper(ClusterNode& broker) : broker_(broker) {}

  void begin() { look_later(); }

 private:
  void look_later();
  void look();
  void answered(std::optional<std::uint32_t> level);
  void raise();
  void name_cluster();
  bool is_cluster_new() const;
  bool is_wait_over() const;
  bool are_all_registered() const;

  ClusterNode& broker_;
  std::optional<std::int64_t> leads_since_us_;
  std::size_t open_ = 0;      // answers that are awaited
  std::uint32_t lowest_ = 0;  // level that those know who have answered
  bool is_one_silent_ = false;
};

// Asks for the highest level that a broker offers.
struct LevelCall : NoFields {
  static constexpr PeerCall kKind = PeerCall::kLevel;
  using Answer = std::uint32_t;
};
void serve(ShardContext& at, LevelCall call, CallDone<LevelCall> done);

}  // namespace kontiki::broker
