// LeaderRelay: takes announcements of leaders to all shards of this node, in rounds. Without it each shard of
// each broker would post to each shard here, and the messages would grow with the square of the shards.
//
// Owned by the Node. Runs on shard 0's executor.
#pragma once

#include "env/clock.h"
#include "env/executor.h"
#include "multiraft/leader_table.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <span>
#include <vector>

namespace kontiki::multiraft {

class LeaderRelay {
 public:
  static constexpr std::size_t kFromPeer = std::numeric_limits<std::size_t>::max();
  // A round that is not full waits after the round before it. A round posts to each shard, so the pause grows with them.
  static constexpr std::int64_t kPauseUsPerShard = 50;
  // Runs on the executor of `shard`.
  using Learn = std::function<void(std::size_t shard, const Leadership& leadership)>;

  // `round_max`: the announcements that a shard handles in one task.
  LeaderRelay(env::Clock& clock, std::span<env::Executor* const> executors, std::size_t round_max,
              Learn learn);

  // Callable from everywhere. The announcements of one caller keep their order. The shard `origin` does not get
  // them back, since it may know newer ones by then.
  void submit(std::size_t origin, std::vector<Leadership> leadership);
  void stop();

 private:
  struct Announcement {
    std::size_t origin = kFromPeer;
    Leadership leadership;
  };
  void take(std::size_t origin, std::vector<Leadership> leadership);
  void send_round();

  env::Clock& clock_;
  const std::vector<env::Executor*> executors_;
  const std::size_t round_max_;
  const Learn learn_;
  std::vector<Announcement> round_;  // fewer than round_max_
  std::int64_t next_round_us_ = 0;   // monotonic
  env::TimerId timer_ = env::TimerId::kNone;
  bool stopped_ = false;
};

}  // namespace kontiki::multiraft
