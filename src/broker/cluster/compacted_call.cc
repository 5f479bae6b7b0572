#include "broker/cluster/compacted_call.h"

#include "broker/replicas/partition_host.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

CompactedCall::Answer compaction_progress(const multiraft::Replica& replica) {
  const Configuration& now = replica.core().configuration();
  std::set<NodeId> members;
  for (const auto* some : {&now.voters, &now.outgoing, &now.learners})
    members.insert(some->begin(), some->end());
  return {replica.compacted_below(), {members.begin(), members.end()}};
}

}  // namespace

void serve(ShardContext& at, const CompactedCall& call, CallDone<CompactedCall> done) {
  const PartitionHost* host = at.is_stopped() ? nullptr : at.host(call.partition);
  if (host == nullptr || host->replica()->state.damaged) return done(unexpected(CallStatus::kBusy));
  done(compaction_progress(*host->replica()));
}

void ask_replicas_compacted(ShardContext& home, const multiraft::Replica& replica,
                            std::move_only_function<void(Offset)> done) {
  struct Round {
    CompactedCall::Answer least;
    std::size_t open = 0;
    std::move_only_function<void(Offset)> done;
  };
  const CompactedCall::Answer own = compaction_progress(replica);
  std::vector<NodeId> others = own.members;
  std::erase(others, home.self());
  if (others.empty()) return done(own.below);
  if (own.below == Offset(0) || !std::ranges::includes(home.alive(), others)) return done(Offset(0));
  const auto round = std::make_shared<Round>(Round{own, others.size(), std::move(done)});
  for (const NodeId other : others)
    ask_broker(home, other, CompactedCall{replica.id()}, [round](const CallResult<CompactedCall>& answer) {
      // A member that only the other replica knows may have copied old values from it.
      const bool counts = answer && answer->members == round->least.members;
      round->least.below = std::min(round->least.below, counts ? answer->below : Offset(0));
      if (--round->open == 0) round->done(round->least.below);
    });
}

}  // namespace kontiki::broker
