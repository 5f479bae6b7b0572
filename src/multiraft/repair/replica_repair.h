// ReplicaRepair: handles replicas whose entries cannot be read, unless the EntryFetcher fetches these. Such a replica tries again,
// or is set aside and refilled by its peers. It goes on with its readable entries while the peers have no majority without it.
// See docs/design/consensus.md. One of the ShardParts.
#pragma once

#include "multiraft/replica.h"

#include <cstdint>
#include <string>
#include <unordered_map>

namespace kontiki::multiraft {

class ReplicaRepair {
 public:
  explicit ReplicaRepair(ShardParts& shard) : shard_(shard) {}

  void cannot_read(Replica& replica, const storage::Error& error);
  // These pause applying and sending after a failed read.
  void apply_later(Replica& replica);
  void fill_later(const Replica& replica);
  bool may_fill_from(const Replica& replica, Index first) const;
  // The replica stops, and starts again empty and in doubt.
  void set_aside(Replica& replica, const storage::Error& error);
  // Its second half, at once. Not from within a step of the replica.
  void begin_doubt(Replica& replica);
  // The same, as soon as the others can decide without it. forget() takes that back.
  void refill(const Replica& replica, const storage::Error& error) {
    needed_.try_emplace(replica.id(), Needed{error});
  }
  // The replica is sound, but too old. It is refilled at once if the others can decide without it now, and else as by refill().
  void refill_outdated(Replica& replica, const std::string& why);
  // The replica is in doubt from now on, and keeps its log. Not from within a step of the replica.
  void doubt_with_its_log(Replica& replica, std::uint64_t token);
  // Once in each upkeep.
  void release_needed();
  void forget(LogId id) { needed_.erase(id); }

  // A token names one period of doubt.
  std::uint64_t new_token(LogId id);
  static HardState doubt(const HardState& known, std::uint64_t token);
  std::size_t replicas_in_doubt() const;

 private:
  // A replica that has lost entries, but that the others need for a majority.
  struct Needed {
    storage::Error lost;
    std::int64_t offer_us = 0;  // when it offers its leadership again
    std::int64_t fill_us = 0;   // when it reads entries for peers again
    bool is_damaged = true;
  };
  void replace_outdated(Replica& replica, const std::string& why);
  void stop_and_empty(Replica& replica);
  bool can_be_missed(const Replica& replica) const;
  bool is_its_turn(const Replica& replica) const;

  ShardParts& shard_;
  std::unordered_map<LogId, Needed> needed_;  // Invariant: these replicas exist, and are not set aside
  std::int64_t warned_of_reads_us_ = 0;
  std::uint64_t tokens_ = 0;
};

}  // namespace kontiki::multiraft
