// A leader that is ticked only on request still learns that a peer has caught up.
#include "raft/core.h"

#include <gtest/gtest.h>

#include <utility>

namespace kontiki::raft::test {
namespace {

TEST(Lag, EndsWhenOneAnswerEndsTheWaitForASnapshot) {
  const NodeId self{1}, peer{2};
  Options options;
  options.self = self;
  Restored restored;
  restored.configuration.voters = {self, peer};
  Core core(options, restored, Prng(1));
  bool is_tick_planned = false;
  const auto step = [&](const Event& event) {
    Effects effects, later;
    core.step(event, effects);
    if (effects.needs_persist()) core.step(Persisted{effects.number}, later);
    is_tick_planned |= core.needs_tick();
  };
  const auto pass_tick = [&] {
    if (std::exchange(is_tick_planned, false)) step(Tick{});
  };
  const auto from_peer = [&](decltype(Message::body) body) {
    step(Receive{{.from = peer, .to = self, .term = Term{1}, .body = std::move(body)}});
  };
  const AppendReply has_all{.accepted = true, .match = Index{1}, .match_term = Term{1}, .commit = Index{1}};
  step(Campaign{});
  from_peer(VoteReply{.pre_vote = true, .granted = true});
  from_peer(VoteReply{.pre_vote = false, .granted = true});
  from_peer(has_all);
  step(LogStartMoved{Index{1}, Term{1}});

  // The peer comes back without its log.
  step(PeerDown{peer});
  step(PeerUp{peer});
  from_peer(AppendReply{.accepted = false, .match = Index{0}, .match_term = Term{0}, .commit = {}});
  pass_tick();
  ASSERT_EQ(core.peers().front().mode, PeerStatus::Mode::kSnapshot);

  from_peer(has_all);
  pass_tick();
  EXPECT_EQ(core.peers().front().mode, PeerStatus::Mode::kReplicate);
  EXPECT_EQ(core.peers().front().lag_ticks, 0U);
  EXPECT_FALSE(is_tick_planned);
}

}  // namespace
}  // namespace kontiki::raft::test
