// ReplicaState: the fields that the parts of a shard keep for one replica. They share one struct because a
// broker may have 100,000 replicas. The broker does not use them.
#pragma once

#include "base/queue.h"
#include "multiraft/state_machine.h"
#include "raft/core.h"

#include <cstdint>
#include <limits>
#include <variant>

namespace kontiki::multiraft {

struct ReplicaState {
  using Notice = std::variant<raft::RoleChange, raft::CommitRange, raft::ReadState>;
  // Entries that this leader has proposed and not applied yet.
  struct Proposed {
    Index last;
    std::size_t bytes = 0;
    std::int64_t at_us = 0;
  };

  raft::Core core;
  StateMachine& machine;

  // Applier
  Queue<Notice> notices{};  // for the machine, in order
  Index applied{};
  Queue<Proposed> proposed{};
  std::size_t proposed_bytes = 0;

  // LogUpkeep and SnapshotTransfers
  static constexpr std::int64_t kNoRetentionYet = std::numeric_limits<std::int64_t>::min();
  std::int64_t retention_bytes = kNoRetentionYet;
  std::int64_t retention_ms = -1;
  std::size_t bytes_since_snapshot = 0;
  Index snapshot_applied{};     // a snapshot stands for the log up to here
  std::uint16_t state_mib = 0;  // size of the last snapshot since the start, rounded down
  bool snapshot_under_way : 1 = false;
  bool is_snapshot_found : 1 = false;  // at the start; its name may not be durable yet
  // Retention has left a record that should be gone, so the machine is asked for its holding().
  bool has_overdue : 1 = false;
  // The snapshot may quote deleted records, so the next upkeep replaces it.
  bool is_snapshot_old : 1 = false;

  // Repairs
  bool damaged : 1 = false;       // the core gets no more events
  bool apply_paused : 1 = false;  // after a failed read
  bool apply_timed : 1 = false;   // the timer that ends the pause runs

  // Sender
  bool is_loading : 1 = false;  // entries for a peer are on their way from the device
  std::uint8_t loads : 5 = 0;   // since the last read from segments that gave entries

  // The replica is in the list of:
  bool active : 1 = false;               // the Ticker
  bool notified : 1 = false;             // the Applier
  bool unfed : 1 = false;                // the Sender
  bool has_proposed : 1 = false;         // the Sender
  bool awaits_peer_changes : 1 = false;  // PeerChanges

  // PeerLinks
  std::uint32_t next_peer_change = 0;
  Configuration introduced{};  // the core has got PeerUp or PeerDown for these members
};

}  // namespace kontiki::multiraft
