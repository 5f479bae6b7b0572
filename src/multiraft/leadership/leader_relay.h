// LeaderRelay: collects the announcements of leaders for all shards of this node, and passes them on in rounds. A
// round has a new version of the table that the shards share. So an announcement is work for the shard of its log
// and for the relay, and for no other shard.
//
// Owned by the Node. Runs on shard 0's executor.
#pragma once

#include "env/clock.h"
#include "env/executor.h"
#include "multiraft/leadership/leader_table.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <span>
#include <vector>

namespace kontiki::multiraft {

class LeaderRelay {
 public:
  // A round that is not full waits after the round before it. A round posts to each shard, so the pause grows with them.
  static constexpr std::int64_t kPauseUsPerShard = 50;

  struct Round {
    SharedLeaders leaders;                            // stays empty on a node with one shard
    SharedLeaders::Changes changes;                   // since the round before
    std::vector<std::vector<Leadership>> from_peers;  // by the shard of their logs
  };
  // Runs on the executor of `shard`.
  using Learn = std::function<void(std::size_t shard, const Round& round)>;

  // `round_max`: the announcements that a shard handles in one task.
  LeaderRelay(env::Clock& clock, std::span<env::Executor* const> executors, std::size_t round_max,
              Learn learn);

  // These two are callable from everywhere. The announcements of one caller keep their order.
  void submit_from_peer(std::vector<Leadership> announced);
  // The shard does not get them back, since it may know newer ones by then. The deleted logs go last.
  void submit_from_shard(std::vector<Leadership> announced, std::vector<LogId> deleted);
  // As submit_from_peer(), on shard 0, and before all announcements that are still posted.
  void take_from_peer(std::vector<Leadership> announced);
  void stop();

 private:
  void note(Leadership leadership);
  void count_one();
  void schedule_round();
  void send_round();

  env::Clock& clock_;
  const std::vector<env::Executor*> executors_;
  const std::size_t round_max_;
  const Learn learn_;
  Round round_;                     // the next one, with the leaders of the last one
  std::size_t round_size_ = 0;      // below round_max_
  std::int64_t next_round_us_ = 0;  // monotonic
  env::TimerId timer_ = env::TimerId::kNone;
  bool stopped_ = false;
};

}  // namespace kontiki::multiraft
