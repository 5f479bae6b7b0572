#include "multiraft/leadership/lead_moves.h"

#include "multiraft/shard_parts.h"
#include "raft/quorum.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kPassPieceUs = 1'000;
// A move that fails costs its partition a moment, so the rest grows while each pass finds something to move.
constexpr std::int64_t kPassRestUsMin = 1'000'000;
constexpr std::int64_t kPassRestUsMax = 32'000'000;
// Enough for several elections. The slow member may be needed after all, for example if a witness is in doubt.
constexpr std::int64_t kWithholdVoteUs = 2'000'000;

}  // namespace

void LeadMoves::follow(LinkAdvice advice) {
  const bool is_news = advice.slow != advice_.slow || advice.heirs != advice_.heirs;
  advice_ = std::move(advice);
  if (!is_news || shard_.closed) return;
  stop();
  rest_us_ = kPassRestUsMin;
  withholds_until_us_ = shard_.clock.monotonic_us() + kWithholdVoteUs;
  // A task of its own: the caller may be inside a state machine.
  if (has_work()) timer_ = shard_.executor.schedule(0, [this] { begin_pass(); });
}

void LeadMoves::stop() {
  shard_.executor.cancel(std::exchange(timer_, env::TimerId::kNone));
  left_.clear();
}

void LeadMoves::begin_pass() {
  has_moved_ = false;
  for (const auto& [id, replica] : shard_.replicas) {
    const bool is_led_slowly = advice_.slow.contains(shard_.peers.broker_of(replica->leader()));
    if (replica->is_leader() ? !advice_.heirs.empty() : is_led_slowly) left_.push_back(id);
  }
  std::ranges::sort(left_, std::ranges::greater{});  // the metadata goes first
  go_on();
}

void LeadMoves::go_on() {
  for (std::size_t count = 0; count < shard_.options.replicas_at_once && !left_.empty(); ++count) {
    Replica* replica = shard_.find(left_.back());
    left_.pop_back();
    if (replica != nullptr) has_moved_ |= replica->is_leader() ? leave_to_heir(*replica) : depose(*replica);
  }
  if (!left_.empty()) {
    timer_ = shard_.executor.schedule(kPassPieceUs, [this] { go_on(); });
    return;
  }
  if (!has_moved_) rest_us_ = kPassRestUsMin;
  timer_ = shard_.executor.schedule(rest_us_, [this] { begin_pass(); });
  if (has_moved_) rest_us_ = std::min(2 * rest_us_, kPassRestUsMax);
}

// The leader's own request to campaign would wait behind its entries, or its thread may not run. So the follower acts
// as if it had that request. An election is safe at any time.
bool LeadMoves::depose(Replica& replica) {
  const NodeId leader = replica.leader();
  if (!is_needless(replica, leader) || !shard_.leaders.can_serve(replica)) return false;
  withholds_until_us_ = shard_.clock.monotonic_us() + kWithholdVoteUs;
  raft::Message request{
      .from = leader, .to = replica.core().self(), .term = replica.term(), .body = raft::TimeoutNow{}};
  shard_.loop.step(replica, raft::Receive{std::move(request)});
  return true;
}

bool LeadMoves::leave_to_heir(Replica& replica) {
  return shard_.leaders.hand_over_to(replica, [this](NodeId member) {
    return std::ranges::binary_search(advice_.heirs, shard_.peers.broker_of(member));
  });
}

bool LeadMoves::is_hindered(NodeId member) const {
  return std::ranges::binary_search(advice_.hindered, shard_.peers.broker_of(member));
}

bool LeadMoves::is_needless(const Replica& replica, NodeId member) const {
  const auto slow = advice_.slow.find(shard_.peers.broker_of(member));
  if (slow == advice_.slow.end() || replica.core().in_doubt()) return false;
  const auto can_work = [&](NodeId voter) {
    if (shard_.rooms.room_of(voter) != DiskRoom::kEnough && replica.state.machine.holds_messages())
      return false;
    return voter == replica.core().self() ||
           std::ranges::binary_search(slow->second, shard_.peers.broker_of(voter));
  };
  return raft::is_quorum(replica.core().configuration(), can_work);
}

bool LeadMoves::withholds_vote(const Replica& replica, const raft::Message& message) const {
  return !advice_.slow.empty() && std::holds_alternative<raft::VoteRequest>(message.body) &&
         shard_.clock.monotonic_us() < withholds_until_us_ && is_needless(replica, message.from);
}

}  // namespace kontiki::multiraft
