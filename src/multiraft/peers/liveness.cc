#include "multiraft/peers/liveness.h"

#include "base/limits.h"
#include "base/log.h"
#include "multiraft/node.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {
// Who said hello and went, without being registered, is not looked for any longer.
constexpr std::int64_t kStrangerUs = 60'000'000;
}  // namespace

Liveness::Liveness(Node& node) : node_(node) {
  for (const PeerAddress& peer : node.options_.peers) peers_.push_back({.slot = peer.slot});
}

Liveness::~Liveness() {
  stop();
}

void Liveness::start() {
  for (const PeerAddress& peer : node_.options_.joined)
    if (Peer* added = find(peer.slot) == nullptr ? add(peer.slot, peer.address) : nullptr)
      added->looked_for = true;
  beat();
}

void Liveness::stop() {
  node_.executors_[0]->cancel(std::exchange(timer_, env::TimerId::kNone));
}

void Liveness::beat() {
  Shard& shard = *node_.shards_[0];
  node_.founding_->tick();
  for (const Peer& peer : peers_)
    shard.parts().transport.send_frame(peer.slot, Heartbeat{node_.founding_->token()});
  timer_ = node_.executors_[0]->schedule(node_.options_.heartbeat_us, [this] { beat(); });
  // Behind what has come from them and is yet to be told here.
  node_.executors_[0]->post([this] { look_who_is_silent(); });
}

// While this node itself was held up, by its own work or since the machine gave it no time, it has heard
// nobody. To take that for their silence would make more work, for all of them.
void Liveness::look_who_is_silent() {
  const std::int64_t now = node_.clock_.monotonic_us();
  const std::int64_t late_us = now - std::exchange(looked_us_, now) - node_.options_.heartbeat_us;
  for (Peer& peer : peers_) {
    if (late_us > node_.options_.heartbeat_us) peer.heard_us = std::min(now, peer.heard_us + late_us);
    const std::int64_t silent_us = now - peer.heard_us;
    if (peer.alive && silent_us > 2 * node_.options_.heartbeat_us) node_.server_->look_for_signs(peer.slot);
    if (peer.alive && silent_us > node_.options_.peer_silence_us) {
      set_alive(peer, false);
      abandon(peer.slot);
    }
  }
  forget_strangers();
  node_.admission_->expire();
}

// A connection that stays open over a silence would deliver, after a long wait for its retransmissions, what
// nobody needs any more, and hold up what is new.
void Liveness::abandon(NodeId slot) {
  node_.server_->abandon(slot);
  for (auto& shard : node_.shards_)
    shard->executor().post([&shard = *shard, slot] { shard.parts().links.abandon(slot); });
}

void Liveness::greeted(const Hello& hello) {
  const Peer* known = find(hello.slot);
  if (known != nullptr && known->joined && !known->joined->may_be(hello.address, hello.incarnation))
    return;  // it was let in just before that was known
  Peer* peer = hello.slot == hello.node ? add(hello.node, hello.address) : find(hello.slot);
  if (peer == nullptr) return;
  peer->folder = hello.incarnation;  // first: who is told that it is up asks for that
  met(hello.slot, hello.node, hello.process);
  heard(hello.slot);
  peer->heard_us += node_.options_.peer_silence_us;  // its next frame waits a round trip for the reply
}

void Liveness::met(NodeId slot, NodeId broker, std::uint64_t process) {
  Peer* peer = find(slot);
  if (peer == nullptr) return;
  if (process != 0 && peer->process != process) {
    if (peer->process != 0) set_alive(*peer, false);  // what the process before it led has no leader now
    peer->process = process;
    node_.shards_[0]->parts().leaders.withdraw_all_of(peer->broker);
  }
  const auto is_known = [&](const Peer& other) {
    return other.registered && (other.slot == slot || other.broker == broker);
  };
  if (peer->broker != broker && std::ranges::none_of(peers_, is_known)) bind(*peer, broker);
}

// Who has said otherwise before goes, and is refused when it comes again.
void Liveness::set_broker(NodeId slot, NodeId broker) {
  Peer* peer = find(slot);
  if (peer == nullptr || peer->registered) return;
  peer->registered = true;
  node_.server_->set_broker(slot, broker);
  for (Peer& other : peers_) {
    if (other.broker == kNoNode || (other.slot == slot) == (other.broker == broker)) continue;
    abandon(other.slot);
    bind(other, kNoNode);
  }
  bind(*peer, broker);
}

Liveness::Peer* Liveness::add(NodeId slot, const env::Address& address) {
  Peer* peer = find(slot);
  if (peer != nullptr && peer->address == address) return peer;
  if (peer == nullptr) {
    if (peers_.size() >= limits::kNodesMax) {
      log(LogLevel::kWarning,
          "node {} is refused: this broker already knows {} other nodes, which is the limit", slot.value,
          peers_.size());
      return nullptr;
    }
    peer = &peers_.emplace_back(Peer{.slot = slot, .broker = std::max(slot, kNoNode)});
    peer->heard_us = node_.clock_.monotonic_us();
  }
  peer->address = address;
  for (auto& shard : node_.shards_)
    shard->executor().post(
        [&shard = *shard, known = PeerAddress{slot, address}] { shard.parts().links.add(known); });
  return peer;
}

void Liveness::set_peer(const Roster::Member& holder) {
  if (const Peer* before = find(holder.slot);
      before != nullptr && (before->folder.value_or(holder.folder) != holder.folder ||
                            (before->broker != kNoNode && before->broker != holder.broker)))
    remove(holder.slot);
  Peer* peer = add(holder.slot, holder.address);
  if (peer == nullptr) return;
  peer->registered = true;
  peer->folder = holder.folder;
  peer->joined.reset();
  if (peer->broker != holder.broker) bind(*peer, holder.broker);
}

void Liveness::set_joined(const std::vector<JoinedBroker>& brokers) {
  for (Peer& peer : peers_) peer.looked_for = false;  // who is not among these is gone
  for (const JoinedBroker& broker : brokers) set_joined(broker);
  std::vector<NodeId> gone;
  for (const Peer& peer : peers_)
    if (peer.joined && std::ranges::find(brokers, peer.slot, &JoinedBroker::id) == brokers.end())
      gone.push_back(peer.slot);
  for (const NodeId broker : gone) remove(broker);
}

void Liveness::set_joined(const JoinedBroker& broker) {
  Peer* peer = find(broker.id);
  if (peer != nullptr && peer->joined == broker) return;
  if (peer != nullptr && peer->folder && !broker.may_be(peer->address, *peer->folder)) {
    peer->folder.reset();  // it is another one, which is refused when it comes again
    abandon(broker.id);
  }
  // What it said itself of its address is newer.
  if (peer == nullptr || !peer->folder) peer = add(broker.id, broker.address);
  if (peer == nullptr) return;
  peer->registered = true;
  peer->joined = broker;
  node_.server_->set_joined(broker);
}

void Liveness::remove(NodeId slot) {
  Peer* peer = find(slot);
  if (peer == nullptr) return;
  set_alive(*peer, false);
  node_.server_->remove_joined(slot);
  std::erase_if(peers_, [slot](const Peer& one) { return one.slot == slot; });
  for (auto& shard : node_.shards_)
    shard->executor().post([&shard = *shard, slot] { shard.parts().links.remove(slot); });
}

void Liveness::is_foreign(NodeId broker) {
  const Peer* peer = find(broker);
  if (peer != nullptr && !peer->joined) remove(broker);
}

void Liveness::forget_strangers() {
  const std::int64_t now = node_.clock_.monotonic_us();
  std::vector<NodeId> strangers;
  for (const Peer& peer : peers_)
    if (peer.slot >= NodeId(0) && !peer.registered && !peer.looked_for && !peer.alive &&
        now - peer.heard_us > kStrangerUs)
      strangers.push_back(peer.slot);
  for (const NodeId stranger : strangers) remove(stranger);
}

void Liveness::bind(Peer& peer, NodeId broker) {
  peer.broker = broker;
  for (std::size_t i = 0; i < node_.shards_.size(); ++i) {
    Shard* shard = node_.shards_[i].get();
    node_.executors_[i]->post(
        [shard, slot = peer.slot, broker] { shard->parts().links.set_broker(slot, broker); });
  }
  node_.events_.nodes_changed();
}

void Liveness::heard(NodeId slot) {
  Peer* peer = find(slot);
  if (peer == nullptr) return;
  peer->heard_us = node_.clock_.monotonic_us();
  set_alive(*peer, true);
}

void Liveness::lost(NodeId slot) {
  Peer* peer = find(slot);
  if (peer != nullptr) set_alive(*peer, false);
}

void Liveness::set_alive(Peer& peer, bool alive) {
  if (peer.alive == alive) return;
  peer.alive = alive;
  log(alive ? LogLevel::kInfo : LogLevel::kWarning, "node {} is {}", peer.broker.value,
      alive ? "up" : "down");
  for (std::size_t i = 0; i < node_.shards_.size(); ++i) {
    Shard* shard = node_.shards_[i].get();
    node_.executors_[i]->post(
        [shard, slot = peer.slot, alive] { shard->parts().links.set_alive(slot, alive); });
  }
  node_.events_.nodes_changed();
  if (!alive) node_.fail_calls(peer.slot);  // whose callers find it gone
}

Liveness::Peer* Liveness::find(NodeId slot) {
  const auto at =
      std::find_if(peers_.begin(), peers_.end(), [&](const Peer& peer) { return peer.slot == slot; });
  return at == peers_.end() ? nullptr : &*at;
}

std::vector<NodeId> Liveness::alive_brokers() const {
  std::vector<NodeId> brokers;
  for (const Peer& peer : peers_)
    if (peer.alive && peer.broker != kNoNode) brokers.push_back(peer.broker);
  std::sort(brokers.begin(), brokers.end());
  return brokers;
}

std::vector<NodeId> Liveness::slots() const {
  std::vector<NodeId> all;
  all.reserve(peers_.size());
  for (const Peer& peer : peers_) all.push_back(peer.slot);
  return all;
}

bool Liveness::is_alive(NodeId slot) {
  const Peer* peer = find(slot);
  return peer != nullptr && peer->alive;
}

std::int64_t Liveness::silent_us(NodeId slot) {
  const Peer* peer = find(slot);
  return peer == nullptr ? 0 : node_.clock_.monotonic_us() - peer->heard_us;
}

NodeId Liveness::broker_of(NodeId member) const {
  for (const Peer& peer : peers_)
    if (peer.slot == member || peer.broker == member) return peer.broker;
  return kNoNode;
}

NodeId Liveness::slot_of(NodeId member) const {
  for (const Peer& peer : peers_)
    if (peer.slot == member || peer.broker == member) return peer.slot;
  return kNoNode;
}

std::optional<Uuid> Liveness::folder_of(NodeId broker) const {
  for (const Peer& peer : peers_)
    if (peer.broker == broker) return peer.folder;
  return std::nullopt;
}

}  // namespace kontiki::multiraft
