// Elections: the topics whose partitions lost their leader with a broker a moment ago, and the requests that
// wait until these have a new one.
//
// Owned by the Broker, used on shard 0.
#pragma once

#include "broker/shard/deadlines.h"
#include "env/executor.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <unordered_map>
#include <vector>

namespace kontiki::broker {

class ClusterNode;
class ShardContext;

class Elections {
 public:
  explicit Elections(ClusterNode& broker) : broker_(broker) {}

  // A broker is gone. The elections of its partitions are waited for, for a second at most.
  void begin();
  // All shards know this leader of the group. It may be kNoNode.
  void led(LogId log_id, NodeId leader);
  // `done` now, or as a task of its own, when none of these topics elects any more.
  void when_over(std::vector<TopicId> topics, env::Task done);
  // Those that elect now.
  std::vector<TopicId> topics() const;

 private:
  struct Waiting {
    std::vector<TopicId> topics;  // looked at from the end
    env::Task done;
  };
  struct Open {
    std::size_t partitions = 0;
    std::vector<Waiting> waiting;  // bounded by the requests under way
  };
  void look();
  void give_up();
  void go_on(std::vector<Waiting> waiting);

  ClusterNode& broker_;
  std::unordered_map<LogId, TopicId> logs_;
  std::map<TopicId, Open> open_;  // by the topics of groups_
  Deadlines::Id next_look_ = Deadlines::Id::kNone;
  std::int64_t until_us_ = 0;       // monotonic
  std::size_t led_since_look_ = 0;  // groups that have got a leader
  bool has_begun_ = false;          // one has
};

// For answers that tell clients where to go: many ask because a broker has just died. `done` on the shard, in
// the lane, when no dead broker is taken for a leader any more (roll_call.h), and what can elect a new leader
// has done so, in these topics or, without a list, in all. At once if this broker is alone.
void when_settled(ShardContext& shard, std::optional<std::vector<TopicId>> topics, env::Task done);

}  // namespace kontiki::broker
