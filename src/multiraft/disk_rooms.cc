#include "multiraft/disk_rooms.h"

#include "multiraft/shard_parts.h"
#include "raft/quorum.h"

#include <algorithm>

namespace kontiki::multiraft {

void DiskRooms::set(NodeId broker, DiskRoom room) {
  const DiskRoom before = room_of(broker);
  if (room == DiskRoom::kEnough) {
    room_.erase(broker);
  } else {
    room_[broker] = room;
  }
  if (broker == shard_.options.self) shard_.store->set_nearly_full(room != DiskRoom::kEnough);
  if ((before >= DiskRoom::kReserve) != (room >= DiskRoom::kReserve)) serve_anew(broker);
  if (before == DiskRoom::kEnough && room != DiskRoom::kEnough) serve_held_brokers();
}

void DiskRooms::flushed() {
  flushed_bytes_ += std::exchange(flushing_bytes_, 0);
  if (!grown_ || flushed_bytes_ < shard_.options.storage.wal_bytes_max / 8) return;
  flushed_bytes_ = 0;
  grown_();
}

// Each leader asks the broker again how far it is, and decides again whether it gets messages.
void DiskRooms::serve_anew(NodeId broker) {
  const Peer* peer = broker == shard_.options.self ? nullptr : shard_.peers.of(broker);
  if (peer != nullptr && peer->up() && !shard_.closed) shard_.links.update_replicas(*peer);
}

void DiskRooms::serve_held_brokers() {
  for (const auto& [broker, room] : room_)
    if (room >= DiskRoom::kReserve) serve_anew(broker);
}

void DiskRooms::log_start_moved(Replica& replica) {
  if (room_.empty() || !replica.is_leader()) return;
  for (const raft::PeerStatus& peer : replica.core().peers())
    if (peer.is_held && peer.alive && peer.next <= replica.core().start_index())
      shard_.loop.step(replica, raft::PeerUp{peer.peer});
}

DiskRoom DiskRooms::room_of(NodeId member) const {
  if (room_.empty()) return DiskRoom::kEnough;
  const auto known = room_.find(shard_.peers.broker_of(member));
  return known == room_.end() ? DiskRoom::kEnough : known->second;
}

bool DiskRooms::has_room(const Replica& replica, NodeId member, DiskRoom least) const {
  if (room_of(member) > least) return false;
  if (member == replica.core().self()) return true;
  const Peer* peer = shard_.peers.of(member);
  return peer != nullptr && peer->up();
}

bool DiskRooms::has_majority(const Replica& replica, DiskRoom least) const {
  return raft::is_quorum(replica.core().configuration(),
                         [&](NodeId member) { return has_room(replica, member, least); });
}

bool DiskRooms::is_any_short(const Replica& replica) const {
  return std::ranges::any_of(replica.core().configuration().voters,
                             [&](NodeId voter) { return room_of(voter) != DiskRoom::kEnough; });
}

// Without a majority that has enough, the leader refuses producers. Its log then gains only the ends of
// transactions and moves that free room. An uncommitted record blocks every acknowledgement and deletion behind it.
// Committed records stay back: a follower that catches up would use up its reserve before anybody looks again.
bool DiskRooms::takes_messages(const Replica& replica, NodeId member,
                               const raft::AppendRequest& request) const {
  if (room_of(member) <= DiskRoom::kLittle || !replica.state.machine.holds_messages()) return true;
  const bool is_uncommitted = request.prev_index >= std::max(request.commit, replica.core().commit());
  return is_uncommitted && !has_majority(replica, DiskRoom::kEnough);
}

// Leaves what stands before the first message.
void DiskRooms::drop_messages(raft::AppendRequest& request, std::vector<Entry>& entries) {
  const auto message =
      std::ranges::find(entries, EntryKind::kData, [](const Entry& entry) { return entry.header.kind; });
  raft::shorten(request, static_cast<std::uint64_t>(message - entries.begin()));
  entries.erase(message, entries.end());
}

// A leader that does not know of the full disk yet sends messages all the same. True if nothing
// is left of this one: it is not answered, since the leader would send it again at once.
bool DiskRooms::finds_no_room(const Replica& replica, RaftMessage& received) const {
  auto* request = std::get_if<raft::AppendRequest>(&received.message.body);
  if (request == nullptr || request->count == 0) return false;
  // The leader sends these again when it finds the gap.
  const bool is_too_fast =
      request->prev_index < request->commit && staged_bytes_ + flushing_bytes_ > unflushed_bytes_max_;
  const bool waits =
      (is_too_fast || shard_.store->waits_for_room()) && replica.state.machine.holds_messages();
  if (!waits && takes_messages(replica, shard_.options.self, *request)) return false;
  drop_messages(*request, received.entries);
  const bool is_news = received.message.term != replica.term() || received.message.from != replica.leader();
  return request->count == 0 && !is_news;
}

bool DiskRooms::finds_room(Replica& replica, DiskRoom least) {
  if (room_.empty() && !shard_.store->waits_for_room()) return true;
  // The reserve is used only if no other leader could do without it.
  if (has_majority(replica, DiskRoom::kEnough)) least = DiskRoom::kEnough;
  const bool is_majority = has_majority(replica, least);
  if (has_room(replica, replica.core().self(), least) && !shard_.store->waits_for_room()) return is_majority;
  if (is_majority) shard_.leaders.hand_over(replica);
  return false;
}

}  // namespace kontiki::multiraft
