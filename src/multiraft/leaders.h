// Leaders: announces the leaders and in-sync replicas of this shard to all brokers, records their
// announcements, and hands leadership over when another replica serves better. One of the ShardParts.
#pragma once

#include "multiraft/group.h"
#include "multiraft/leader_table.h"
#include "multiraft/options.h"

#include <cstdint>
#include <span>
#include <vector>

namespace kontiki::multiraft {

class Leaders {
 public:
  // A replica is in step once it is less than two seconds behind.
  static constexpr std::int64_t kInStepUs = 2'000'000;

  explicit Leaders(ShardParts& shard) : shard_(shard) {}

  LeaderTable& table() { return table_; }
  // The peer takes entries as they come, and lacks none that is older than `lag_us`.
  bool keeps_up(const raft::PeerStatus& peer, std::int64_t lag_us) const;
  void refresh_in_sync(Group& group);
  void withdraw(GroupId group);
  // Once a turn.
  void send_announcements();
  // For a new link: announces every replica that leads here.
  void send_all(NodeId slot);
  void announced(const std::vector<Leadership>& news);

  // Returns false if no peer keeps up.
  bool hand_over(Group& group);
  void hand_over_stalled();
  bool can_serve(const Group& group) const;

 private:
  void announce(const Leadership& news);
  void send(NodeId slot, std::span<const Leadership> news);
  void learn_on_all(const Leadership& news);
  void learn(const Leadership& news);

  ShardParts& shard_;
  LeaderTable table_;
  std::vector<Leadership> to_announce_;
};

}  // namespace kontiki::multiraft
