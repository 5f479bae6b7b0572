// Leaders: announces the leaders and in-sync replicas of this shard to all brokers, records their
// announcements, and hands leadership over when another replica serves better. One of the ShardParts.
#pragma once

#include "multiraft/leadership/leader_relay.h"
#include "multiraft/leadership/leader_table.h"
#include "multiraft/options.h"
#include "multiraft/replica.h"

#include <cstdint>
#include <functional>
#include <set>
#include <span>
#include <vector>

namespace kontiki::multiraft {

class Leaders {
 public:
  // A replica is in step once it is less than two seconds behind.
  static constexpr std::int64_t kInStepUs = 2'000'000;

  explicit Leaders(ShardParts& shard);

  const LeaderTable& table() const { return table_; }
  // The peer takes entries as they come, and lacks none that is older than `lag_us`.
  bool keeps_up(const raft::PeerStatus& peer, std::int64_t lag_us) const;
  void refresh_in_sync(Replica& replica);
  void withdraw(LogId log_id);
  // On shard 0, for all shards: the broker has a new process, which leads nothing yet.
  void withdraw_all_of(NodeId broker);
  // Once a turn.
  void send_announcements();
  // For a new link: announces every replica that leads here, or has stopped leading without a successor.
  void send_all(NodeId slot);
  void learn_round(const LeaderRelay::Round& round);
  // The log is deleted. Requires that it belongs to this shard.
  void forget(LogId log_id);

  // Returns false if no peer keeps up.
  bool hand_over(Replica& replica);
  bool hand_over_to(Replica& replica, const std::function<bool(NodeId)>& may_take);
  // As Replica::transfer_leader(), whatever the links of `to` are.
  bool offer(Replica& replica, NodeId to);
  void hand_over_stalled();
  bool can_serve(const Replica& replica) const;

 private:
  void announce(const Leadership& leadership);
  void send(NodeId slot, std::span<const Leadership> leadership);
  void learn(const Leadership& leadership);

  ShardParts& shard_;
  LeaderTable table_;
  std::set<LogId> withdrawn_;  // Invariant: in table_, without a leader; this node was their last one
  std::vector<Leadership> to_announce_;
  std::vector<LogId> to_forget_;  // by the other shards
};

}  // namespace kontiki::multiraft
