// Succession: when the leader's node is down, one follower campaigns at once, and the others wait for it. All followers
// pick the same one by the log's lot. So the logs of a dead node spread evenly over the others, and votes are rarely
// split. These rules only choose the moments of pre-votes. See docs/design/consensus.md.
#include "raft/core.h"

#include <algorithm>

namespace kontiki::raft {
namespace {

// The successor may be unable to campaign. The others then do so after this wait.
constexpr std::uint32_t kSuccessorWaitTicks = 6;
// The followers may notice the loss so far apart.
constexpr std::uint8_t kSuccessionTicks = 10;

}  // namespace

void Core::begin_succession(Effects& effects) {
  if (options_.successor_lot == 0) return campaign_soon(effects);
  succession_ticks_ = kSuccessionTicks;
  draw_timeout(kSuccessorWaitTicks, options_.peer_down_ticks);
  if (successor() == options_.self && may_campaign()) pre_campaign(effects);
}

NodeId Core::successor() const {
  const auto& voters = configuration().voters;
  const auto alive = std::ranges::count_if(voters, [this](NodeId voter) { return is_alive(voter); });
  if (alive == 0) return kNoNode;
  auto place = options_.successor_lot % alive;
  return *std::ranges::find_if(voters, [&](NodeId voter) { return is_alive(voter) && place-- == 0; });
}

// Counts a tick. A follower refuses pre-votes until it has noticed the loss itself.
bool Core::asks_again() {
  if (succession_ticks_ == 0) return false;
  --succession_ticks_;
  return std::ranges::any_of(votes_, [](const auto& vote) { return !vote.second; });
}

void Core::answered_in_succession(const VoteRequest& request, bool granted, Effects& effects) {
  if (granted) {
    // The sender is about to ask for the vote. On a busy node that takes longer than the wait for a successor.
    succession_ticks_ = 0;
    draw_timeout(options_.election_ticks, options_.election_ticks);
  } else if (role_ == Role::kFollower && !is_complete(request) && may_campaign()) {
    pre_campaign(effects);  // the sender lacks entries, so nobody has to wait for it
  }
}

}  // namespace kontiki::raft
