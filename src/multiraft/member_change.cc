#include "multiraft/member_change.h"

#include "raft/quorum.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

// A second. Slow disks need several tenths of it for one flush, and always have one to wait for.
constexpr std::uint32_t kRoundCallsMax = 10;

// From the joint configuration on nothing is committed without a majority of the target replicas. Those that
// were members before may be down, or be refilled, which only a leader can do.
bool can_work(const Replica& replica, const std::vector<NodeId>& replicas,
              const std::vector<NodeId>& filled) {
  Configuration target;
  target.voters = replicas;
  return raft::is_quorum(target, [&](NodeId node) {
    return node == replica.core().self() || std::ranges::binary_search(filled, node) ||
           replica.is_in_step(node);
  });
}

}  // namespace

MemberChange::State MemberChange::drive(Replica& replica, std::uint64_t epoch, std::vector<NodeId> replicas) {
  if (!replica.is_leader()) return State::kNotLeader;
  if (term_ != replica.term()) {
    term_ = replica.term();
    rounds_.clear();
  }
  std::sort(replicas.begin(), replicas.end());
  const Configuration now = replica.core().configuration();
  if (!replica.core().is_settled()) return State::kUnderWay;
  if (now.epoch == epoch && now.voters == replicas && now.learners.empty()) return State::kDone;

  Configuration next;
  next.epoch = epoch;
  std::set_difference(replicas.begin(), replicas.end(), now.voters.begin(), now.voters.end(),
                      std::back_inserter(next.learners));
  next.voters = now.voters;
  const bool are_learning = now.epoch == epoch && now.learners == next.learners;
  if (next.learners.empty() || (are_learning && caught_up(replica, next.learners))) {
    if (replicas != now.voters && !can_work(replica, replicas, next.learners)) return State::kUnderWay;
    next.voters = std::move(replicas);
    next.learners.clear();
  } else if (are_learning) {
    return State::kUnderWay;
  } else {
    rounds_.clear();
  }
  // Refused: the term is not open yet, or the lead is being handed over. The next call tries again.
  (void)replica.change_configuration(next);
  return State::kUnderWay;
}

bool MemberChange::caught_up(const Replica& replica, const std::vector<NodeId>& learners) {
  const std::vector<raft::PeerStatus> peers = replica.core().peers();
  bool all = true;
  for (const NodeId learner : learners) {
    const auto peer =
        std::find_if(peers.begin(), peers.end(), [&](const auto& p) { return p.peer == learner; });
    auto round = std::find_if(rounds_.begin(), rounds_.end(),
                              [&](const Round& one) { return one.learner == learner; });
    if (round == rounds_.end())
      round = rounds_.insert(rounds_.end(), {learner, replica.core().last_index(), 0});
    ++round->calls;
    const bool reached = peer != peers.end() && peer->alive && !peer->in_doubt && peer->match >= round->goal;
    all = all && reached && round->calls <= kRoundCallsMax;
    if (reached) *round = {learner, replica.core().last_index(), 0};
  }
  return all;
}

}  // namespace kontiki::multiraft
