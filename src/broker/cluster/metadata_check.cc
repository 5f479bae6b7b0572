#include "broker/cluster/metadata_check.h"

#include "broker/cluster/cluster_node.h"
#include "broker/cluster/cluster_view.h"
#include "broker/cluster/controller.h"
#include "broker/cluster/quorum_call.h"

#include <utility>

namespace kontiki::broker {
namespace {

constexpr std::int64_t kLeaderComparedUs = 500'000;

// The end of the leader's log counts, because a new leader does not know its commit index yet.
void compare_with_leader(ShardContext& first, FreshMetadata::Done done) {
  Controller& controller = first.broker().controller();
  if (controller.replica().is_leader()) return controller.confirm_lead(std::move(done));
  if (controller.leader() == kNoNode) return done(false);
  auto answered = [&first, done = std::move(done)](const CallResult<QuorumCall>& leader) mutable {
    done(leader && first.cluster().applied() >= leader->last);
  };
  ask_broker(first, controller.leader(), QuorumCall{}, std::move(answered), kLeaderComparedUs);
}

void check_on_first_shard(ShardContext& first, FreshMetadata::Done done) {
  if (first.is_stopped() || !first.broker().controller().registered()) return done(false);
  if (!may_lack_metadata(first)) return done(true);
  if (view_of(first).is_cut_off()) return done(false);
  compare_with_leader(first, [&first, done = std::move(done)](bool is_current) mutable {
    if (is_current || first.is_stopped()) return done(is_current);
    first.fresh_metadata().catch_up(std::move(done));
  });
}

}  // namespace

bool may_lack_metadata(const ShardContext& shard) {
  const std::vector<NodeId>& voters = shard.quorum().voters;
  return voters.size() != 1 || voters.front() != shard.self();
}

// Shard 0 has posted its entries to the other shards before it posts this answer.
void check_metadata(ShardContext& home, FreshMetadata::Done done) {
  home.post_to_shard(0, [from = home.number(), done = std::move(done)](ShardContext& first) mutable {
    check_on_first_shard(first, [&first, from, done = std::move(done)](bool is_current) mutable {
      first.post_to_shard(from, [is_current, done = std::move(done)](ShardContext& back) mutable {
        if (!back.is_stopped()) done(is_current);
      });
    });
  });
}

}  // namespace kontiki::broker
