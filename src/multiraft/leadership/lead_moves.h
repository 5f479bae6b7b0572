// LeadMoves: moves leadership away from slow brokers and from the ends of a cut link, as the LinkAdvice says. See
// docs/design/consensus.md. It has no timer while the links are sound. Owned by the Shard.
#pragma once

#include "env/executor.h"
#include "multiraft/leadership/link_advice.h"
#include "raft/message.h"

#include <cstdint>
#include <vector>

namespace kontiki::multiraft {

class Replica;
struct ShardParts;

class LeadMoves {
 public:
  explicit LeadMoves(ShardParts& shard) : shard_(shard) {}

  void follow(LinkAdvice advice);
  void stop();

  bool is_hindered(NodeId member) const;
  // A slow member gets no vote for a moment after it was deposed. Its log is often the longest.
  bool withholds_vote(const Replica& replica, const raft::Message& message) const;

 private:
  bool has_work() const { return !advice_.slow.empty() || !advice_.heirs.empty(); }
  // The member is slow, and a majority of the replica's voters can do without it.
  bool is_needless(const Replica& replica, NodeId member) const;
  void begin_pass();
  void go_on();
  bool depose(Replica& replica);
  bool leave_to_heir(Replica& replica);

  ShardParts& shard_;
  LinkAdvice advice_;
  std::vector<LogId> left_;  // of the running pass over the replicas
  bool has_moved_ = false;   // in that pass
  std::int64_t rest_us_ = 0;
  std::int64_t withholds_until_us_ = 0;
  env::TimerId timer_ = env::TimerId::kNone;
};

}  // namespace kontiki::multiraft
