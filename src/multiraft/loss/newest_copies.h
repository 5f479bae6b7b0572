// NewestCopies: after a start from old copies, each log elects its newest copy. Raft alone lets two old copies elect one
// of them, which then replaces the entries of the third. So a replica takes part in no election until it knows the end of
// each voter's log. Their requests for votes tell those ends. This class only drops messages, as a network may do.
// See docs/design/repair.md. One of the ShardParts, if the shard accepts old copies.
#pragma once

#include "env/executor.h"
#include "multiraft/replica.h"
#include "raft/message.h"

#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <utility>

namespace kontiki::multiraft {

class NewestCopies {
 public:
  // The wait for a voter ends so long after the start, because its copy may be lost.
  static constexpr std::int64_t kWaitUs = 300'000'000;

  // Shard::accept_old_copy() explains `on_mixed`.
  NewestCopies(ShardParts& shard, env::Task on_mixed);

  // The replica of this log may be an old copy, until it has had a leader.
  void add(LogId id);
  void forget(LogId id) { elections_.erase(id); }
  // Sees each message before the core does. True if the core must not get it.
  bool withholds(const Replica& replica, const raft::Message& message);

 private:
  using LogEnd = std::pair<Term, Index>;
  struct Election {
    std::int64_t added_us = 0;
    // Invariant: only the other voters have entries. A voter in doubt has no end, since it cannot lead.
    std::map<NodeId, std::optional<LogEnd>> ends = {};
  };

  static bool has_heard_all(const raft::Core& core, const Election& election);
  bool may_elect(const Replica& replica, const Election& election, LogEnd candidate);
  void report_if_mixed(const Replica& replica, const Election& election);

  ShardParts& shard_;
  const std::int64_t started_us_;

  env::Task on_mixed_;                             // null once it has run
  std::unordered_map<LogId, Election> elections_;  // at most one for each replica
  bool has_logged_wait_ = false;
};

}  // namespace kontiki::multiraft
