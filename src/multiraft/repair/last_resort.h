// LastResort: names `kontiki recover` when a log cannot go on by itself: its only voter is in doubt, or it has had no
// leader for long. One of the ShardParts.
#pragma once

#include "model/finding.h"
#include "model/ids.h"
#include "multiraft/options.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>

namespace kontiki::multiraft {

class LastResort {
 public:
  using Replicas = std::unordered_map<LogId, std::unique_ptr<Replica>>;

  LastResort(const NodeOptions& options, const Replicas& replicas, Findings& findings)
      : options_(options), replicas_(replicas), findings_(findings) {}

  // The replica starts in doubt. `loss` is a clause that names its lost offsets, or empty.
  void began_in_doubt(LogId id, std::string loss);
  // Once in each upkeep.
  void look(std::int64_t now_us);

 private:
  struct Doubted {
    std::string loss;
    bool is_raised = false;
    // The finding that was raised because the replica is the only voter.
    std::optional<Finding> of_only_copy;
  };
  struct Leaderless {
    LogId id;
    std::int64_t since_us = 0;
  };
  const Replica* find(LogId id) const;
  void look_at_doubts();
  void look_for_leaders(std::int64_t now_us);

  const NodeOptions& options_;
  const Replicas& replicas_;
  Findings& findings_;
  std::map<LogId, Doubted> doubted_;
  std::optional<Leaderless> watched_;  // one log stands for all: the advice is the same
  std::int64_t next_search_us_ = 0;
};

}  // namespace kontiki::multiraft
