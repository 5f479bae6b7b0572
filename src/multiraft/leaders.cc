#include "multiraft/leaders.h"

#include "base/log.h"
#include "multiraft/node.h"
#include "multiraft/shard_parts.h"

#include <algorithm>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kNextPeerUs = 10'000'000;  // hand_over() then begins with another peer
// A replica stays in step until it is ten seconds behind: a disk that is slow for a moment changes nothing.
constexpr std::int64_t kOutOfStepUs = 10'000'000;

}  // namespace

bool Leaders::keeps_up(const raft::PeerStatus& peer, std::int64_t lag_us) const {
  return peer.alive && !peer.in_doubt && !peer.is_held && peer.mode == raft::PeerStatus::Mode::kReplicate &&
         peer.lag_ticks * shard_.options.tick_us <= lag_us;
}

// Announces the group if this node leads it and its set of replicas in step has changed.
void Leaders::refresh_in_sync(Group& group) {
  const Leadership* known = table_.find(group.id());
  Leadership news{group.id(), group.term(), shard_.options.self, {shard_.options.self}};
  for (const raft::PeerStatus& peer : group.core().peers()) {
    const NodeId broker = shard_.peers.broker_of(peer.peer);
    if (broker == kNoNode || !group.core().configuration().is_voter(peer.peer)) continue;
    const bool is_in_step = known != nullptr && std::ranges::binary_search(known->in_sync, broker);
    if (keeps_up(peer, is_in_step ? kOutOfStepUs : kInStepUs)) news.in_sync.push_back(broker);
  }
  std::sort(news.in_sync.begin(), news.in_sync.end());
  if (known == nullptr || (known->term <= news.term && *known != news)) announce(news);
}

// This node leads the group no more: neither it nor its peers may tell clients that it does. Whoever is cut
// off from the next leader hears of no other, and clients that ask there would be sent here again and again.
void Leaders::withdraw(GroupId group) {
  const Leadership* known = table_.find(group);
  if (known == nullptr || known->leader != shard_.options.self) return;
  announce({group, known->term, kNoNode, {}});
}

void Leaders::announce(const Leadership& news) {
  learn_on_all(news);
  to_announce_.push_back(news);
  shard_.loop.schedule_turn();
}

void Leaders::send_announcements() {
  const std::vector<Leadership> news = std::exchange(to_announce_, {});
  for (const Peer& peer : shard_.peers.all()) send(peer.slot, news);
}

void Leaders::send_all(NodeId slot) {
  std::vector<Leadership> all;
  for (const auto& [id, group] : shard_.groups)
    if (const Leadership* known = table_.find(id);
        known != nullptr && group->is_leader() && known->leader == shard_.options.self)
      all.push_back(*known);
  send(slot, all);
}

// Sends several frames, because the receiver handles each frame in one task.
void Leaders::send(NodeId slot, std::span<const Leadership> news) {
  while (!news.empty()) {
    const auto next = news.first(std::min(news.size(), shard_.options.groups_at_once));
    shard_.transport.send_frame(slot, Leaderships{{next.begin(), next.end()}});
    news = news.subspan(next.size());
  }
}

void Leaders::learn_on_all(const Leadership& news) {
  for (std::size_t i = 0; i < shard_.node.shard_count(); ++i) {
    if (i == shard_.number) continue;
    ShardParts& other = shard_.node.shard(i).parts();
    other.executor.post([&other, news] { other.leaders.learn(news); });
  }
  learn(news);
}

void Leaders::announced(const std::vector<Leadership>& news) {
  for (const Leadership& one : news) learn(one);
}

void Leaders::learn(const Leadership& news) {
  if (table_.update(news)) shard_.events.leadership_changed(shard_.number, news);
}

// Whom it asks first differs by group, so that not all leads go to one peer, and from time to time, since one
// may not take it.
bool Leaders::hand_over(Group& group) {
  const auto peers = group.core().peers();
  const std::size_t first = group.id().value / shard_.node.shard_count() +
                            static_cast<std::size_t>(shard_.clock.monotonic_us() / kNextPeerUs);
  for (std::size_t i = 0; i < peers.size(); ++i)
    if (group.transfer_leader(peers[(first + i) % peers.size()].peer)) return true;
  return false;
}

// The followers have committed what the disk here does not take, so they can do without it. Here producers
// would wait, for as long as it takes, once their backlog is as large as it may become.
void Leaders::hand_over_stalled() {
  std::size_t count = 0;
  for (auto& [id, group] : shard_.groups) {
    if (!group->is_leader() || group->core().commit() <= group->core().persisted()) continue;
    if (hand_over(*group)) ++count;
  }
  if (count != 0)
    log(LogLevel::kWarning,
        "shard {}: the disk has not finished a flush for {} s; others shall lead {} groups", shard_.number,
        shard_.loop.flush_us() / 1'000'000, count);
}

// Whether a lead would be of use to this replica.
bool Leaders::can_serve(const Group& group) const {
  return !group.state.apply_paused && !shard_.loop.is_disk_stalled();
}

}  // namespace kontiki::multiraft
