#include "multiraft/disk_rooms.h"

#include "multiraft/shard_parts.h"
#include "raft/quorum.h"

#include <algorithm>

namespace kontiki::multiraft {

// Whoever leads asks it anew how far it is: from there on it sends everything, or no messages.
void DiskRooms::set(NodeId broker, DiskRoom room) {
  const DiskRoom before = room_of(broker);
  if (room == DiskRoom::kEnough) {
    room_.erase(broker);
  } else {
    room_[broker] = room;
  }
  if (broker == shard_.options.self) shard_.store->set_nearly_full(room != DiskRoom::kEnough);
  const bool is_served_otherwise = (before == DiskRoom::kNone) != (room == DiskRoom::kNone);
  const Peer* peer = broker == shard_.options.self ? nullptr : shard_.peers.of(broker);
  if (is_served_otherwise && peer != nullptr && peer->up() && !shard_.closed)
    shard_.links.update_replicas(*peer);
}

DiskRoom DiskRooms::room_of(NodeId member) const {
  if (room_.empty()) return DiskRoom::kEnough;
  const auto known = room_.find(shard_.peers.broker_of(member));
  return known == room_.end() ? DiskRoom::kEnough : known->second;
}

bool DiskRooms::takes_messages(const Replica& replica, NodeId member) const {
  return room_of(member) != DiskRoom::kNone || !replica.state.machine.holds_messages();
}

// Leaves what stands before the first message.
void DiskRooms::drop_messages(raft::AppendRequest& request, std::vector<Entry>& entries) {
  const auto message =
      std::ranges::find(entries, EntryKind::kData, [](const Entry& entry) { return entry.header.kind; });
  raft::shorten(request, static_cast<std::uint64_t>(message - entries.begin()));
  entries.erase(message, entries.end());
}

// A leader of an older version sends messages all the same, and one that has not heard yet. True if nothing
// is left of this one: it is not answered, since the leader would send it again at once.
bool DiskRooms::finds_no_room(const Replica& replica, RaftMessage& received) const {
  auto* request = std::get_if<raft::AppendRequest>(&received.message.body);
  if (request == nullptr || request->count == 0) return false;
  if (takes_messages(replica, shard_.options.self) &&
      !(shard_.store->waits_for_room() && replica.state.machine.holds_messages()))
    return false;
  drop_messages(*request, received.entries);
  const bool is_news = received.message.term != replica.term() || received.message.from != replica.leader();
  return request->count == 0 && !is_news;
}

bool DiskRooms::finds_room(Replica& replica) {
  if (room_.empty() && !shard_.store->waits_for_room()) return true;
  const auto takes_more = [&](NodeId member) {
    if (member == replica.core().self()) return room_of(member) == DiskRoom::kEnough;
    const Peer* peer = shard_.peers.of(member);
    return peer != nullptr && peer->up() && room_of(member) == DiskRoom::kEnough;
  };
  const bool is_majority = raft::is_quorum(replica.core().configuration(), takes_more);
  if (takes_more(replica.core().self()) && !shard_.store->waits_for_room()) return is_majority;
  if (is_majority) shard_.leaders.hand_over(replica);
  return false;
}

}  // namespace kontiki::multiraft
