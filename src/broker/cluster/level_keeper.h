// LevelKeeper: asks the registered brokers which feature level they offer, for as long as the cluster is below this
// program's highest. While this broker leads the metadata, it raises the cluster's level to the lowest answer
// (metadata::RaiseLevel). A broker that is gone does not count. Owned by the Broker, used on shard 0.
//
// It keeps the one gate for older releases. No shard opens below metadata::kLevelMin (Controller::open_shards()). Below
// that level, this broker ends if a peer offers less (level_call.h), and the leader raises the level to kLevelMin without silent brokers.
//
// It also gives a new cluster its id, after the founders have registered and the level is raised. No broker
// serves a client before the id, so the first answer has all brokers and all features.
#pragma once

#include "metadata/levels.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class ClusterNode;

class LevelKeeper {
 public:
  // A new cluster, or one below metadata::kLevelMin, waits so long for a silent broker, and then goes on without it.
  static constexpr std::int64_t kFounderWaitUs = 10'000'000;

  explicit LevelKeeper(ClusterNode& broker) : broker_(broker) {}

  void begin() { look_later(); }
  void nodes_changed();
  // The brokers that hold the level back, by their last answers. Empty at this program's highest level.
  std::vector<metadata::LevelHolder> holders() const;

 private:
  void look_later();
  void look();
  void ask_all(bool may_raise);
  void answered(NodeId broker, std::optional<std::uint32_t> level);
  void log_level();
  void log_holders();
  void raise();
  void name_cluster();
  bool is_cluster_new() const;
  bool is_below_min() const;
  bool do_clients_wait() const { return is_cluster_new() || is_below_min(); }
  bool is_wait_over() const;
  bool are_all_registered() const;

  ClusterNode& broker_;
  std::optional<std::int64_t> leads_since_us_;
  std::size_t open_ = 0;      // answers that are awaited
  std::uint32_t lowest_ = 0;  // level that those know who have answered
  bool is_one_silent_ = false;
  bool may_raise_ = false;                                 // this broker led the metadata when it asked
  std::map<NodeId, std::optional<std::uint32_t>> offers_;  // of registered brokers; none: no answer
  std::optional<std::uint32_t> seen_level_;                // at the last look since the registration
  std::string logged_holders_;
};

}  // namespace kontiki::broker
