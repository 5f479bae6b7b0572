// ShardParts: the parts of a Shard and the state that they share. Each part keeps its own fields private, and
// reaches the other parts through this struct. Only files of this module include it.
//
// Owned by the Shard, used on its executor only.
#pragma once

#include "env/clock.h"
#include "env/executor.h"
#include "model/finding.h"
#include "multiraft/applier.h"
#include "multiraft/disk_rooms.h"
#include "multiraft/leadership/leaders.h"
#include "multiraft/learner_budget.h"
#include "multiraft/log_upkeep.h"
#include "multiraft/peers/calls.h"
#include "multiraft/peers/early_messages.h"
#include "multiraft/peers/peer_links.h"
#include "multiraft/peers/peer_table.h"
#include "multiraft/peers/transport.h"
#include "multiraft/ready_loop.h"
#include "multiraft/repair/last_resort.h"
#include "multiraft/repair/replica_repair.h"
#include "multiraft/sender.h"
#include "multiraft/snapshot_transfers.h"
#include "multiraft/stall_watch.h"
#include "multiraft/ticker.h"

#include <cstdint>
#include <memory>
#include <unordered_map>
#include <unordered_set>

namespace kontiki::multiraft {

class Contradictions;
class LeadMoves;
class EntryFetcher;
class NewestCopies;
class Node;
class Reminders;

struct ShardParts {
  Node& node;
  const std::size_t number;
  const std::size_t shard_count;
  env::Clock& clock;
  env::Executor& executor;
  const NodeOptions& options;
  const std::unique_ptr<storage::Store> store;
  Transport transport;
  NodeEvents& events;
  const std::uint64_t process;  // differs for each start of the node

  std::unordered_map<LogId, std::unique_ptr<Replica>> replicas{};
  std::unordered_map<LogId, storage::RecoveredLog> recovered{};  // found at open, not created yet
  std::unordered_set<LogId> leaving{};                           // removed, but not durably yet
  std::uint64_t last_read = 0;                                   // number of the last raft::ReadIndex
  bool complete = false;                                         // see Shard::replicas_complete()
  bool closed = false;
  Findings findings{};

  ReadyLoop loop{*this};
  Sender sender{*this};
  Applier applier{*this};
  Ticker ticker{*this};
  PeerTable peers{options};
  PeerLinks links{*this};
  Calls calls{*this};
  Leaders leaders{*this};
  StallWatch stalls{};
  LeadMoves* moves = nullptr;  // the Shard owns it
  EarlyMessages early{};
  LearnerBudget learners{clock, options.learner_bytes_per_second,
                         [this](bool is_filling) { announce_filling(is_filling); }};
  DiskRooms rooms{*this};
  SnapshotTransfers transfers{*this};
  LogUpkeep upkeep{*this};
  LastResort last_resort{options, replicas, findings};
  ReplicaRepair repairs{*this};
  // The Shard makes these three.
  std::shared_ptr<EntryFetcher> entry_fetcher{};
  std::shared_ptr<Contradictions> contradictions{};
  std::shared_ptr<Reminders> reminders{};
  bool accepts_old_copy = false;                  // see Shard::accept_old_copy()
  std::shared_ptr<NewestCopies> newest_copies{};  // null without that

  void announce_filling(bool is_filling);
  Replica* find(LogId id) const {
    const auto at = replicas.find(id);
    return at == replicas.end() ? nullptr : at->second.get();
  }
  // Whether a read from `first` on counts as slow. Reads of the metadata never do: its log is short, and a
  // starting node can do nothing without it.
  bool may_wait_for_device(const Replica& replica, Index first) const {
    return replica.id() != kMetadataLog && first < store->first_in_memory(replica.id());
  }
};

}  // namespace kontiki::multiraft
