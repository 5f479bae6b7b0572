#include "multiraft/sender.h"

#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

// The entries of one AppendRequest take at most this, unless one entry is larger.
constexpr std::size_t kMessageBytes = 1u << 20;
constexpr std::size_t kFeedBytes = 1u << 20;  // from segments to peers in one turn, of all replicas together
constexpr std::size_t kFeedLoadsMax = 8;      // under way; the loads of consumers wait behind them
// After so many loads without an entry the system loses data as fast as it is loaded, and the shard reads by itself.
constexpr unsigned kFutileLoads = 16;

}  // namespace

void Sender::send(Replica& replica, raft::Message message) {
  Peer* peer = shard_.peers.of(message.to);
  if (peer == nullptr || !shard_.transport.up(peer->slot)) return;
  RaftMessage out;
  out.log_id = replica.id();
  out.message = std::move(message);
  if (auto* request = std::get_if<raft::AppendRequest>(&out.message.body);
      request != nullptr && request->count > 0) {
    // A node that starts has no other replicas before it has the metadata: what their leaders send it
    // meanwhile, again and again, must not take all the room.
    bool has_room = replica.id() == kMetadataLog || shard_.transport.has_room(peer->slot);
    has_room = has_room && shard_.learners.may_fill(replica, out.message.to);
    const bool takes_all = shard_.rooms.takes_messages(replica, out.message.to, *request);
    if (has_room && takes_all && !reader_.may_read(replica, request->prev_index + 1)) {
      has_room = false;
      feed_later(replica);
    }
    CatchUpWindow* window = has_room && takes_all ? window_for(replica, out.message.to, *request) : nullptr;
    if (window != nullptr) has_room = is_admitted(replica, *window, request->prev_index + 1);
    if (!has_room || !shard_.repairs.may_fill_from(replica, request->prev_index + 1)) {
      shard_.loop.report({out.message.to, request->prev_index, 0, 0});
      return;
    }
    if (!takes_all && shard_.may_wait_for_device(replica, request->prev_index + 1)) {
      raft::shorten(*request, 0);  // what stands in segments is hardly anything else
    } else if (!fill(replica, out.message.to, *request, out.entries)) {
      return;
    }
    if (!takes_all) DiskRooms::drop_messages(*request, out.entries);
    const std::uint64_t bytes = payload_bytes(out.entries);
    shard_.learners.charge(replica, out.message.to, bytes);
    if (window != nullptr) window->add({replica.id(), request->prev_index + request->count, bytes, now()});
    const bool is_held = !takes_all && request->count == 0;
    shard_.loop.report({out.message.to, request->prev_index, request->count, bytes, is_held});
  }
  shard_.transport.send(peer->slot, std::move(out));
}

CatchUpWindow::Now Sender::now() const {
  return {shard_.clock.monotonic_us(), proposed_bytes_};
}

// Null unless the member catches up. A node that starts can do nothing without the metadata, so those never wait.
CatchUpWindow* Sender::window_for(const Replica& replica, NodeId to, const raft::AppendRequest& request) {
  if (replica.id() == kMetadataLog || request.prev_index >= request.commit) return nullptr;
  return &windows_.try_emplace(to, shard_.options.catch_up_bytes_max).first->second;
}

// A replica that has loaded its entries has had its turn. The loaded bytes might be gone before its next one.
bool Sender::is_admitted(const Replica& replica, CatchUpWindow& window, Index first) const {
  const bool has_loaded = replica.state.loads > 0 && shard_.may_wait_for_device(replica, first);
  return has_loaded || window.admit(replica.id(), now());
}

void Sender::move_window(NodeId to, CatchUpWindow& window) {
  window.release(now(), [&](const CatchUpWindow::Sent& sent) {
    const Replica* replica = shard_.find(sent.log_id);
    const auto lacks = [&](const raft::PeerStatus& one) { return one.peer == to && one.match < sent.last; };
    return replica == nullptr || std::ranges::none_of(replica->core().peers(), lacks);
  });
  for (std::size_t left = shard_.options.replicas_at_once; window.has_next(now()); --left) {
    if (left == 0 || !reader_.has_budget()) return shard_.loop.schedule_turn();
    if (Replica* replica = shard_.find(window.next())) shard_.loop.step(*replica, raft::Resume{});
  }
}

// Reads the entries that a message names, as many as fit, and trims the message to them.
bool Sender::fill(Replica& replica, NodeId to, raft::AppendRequest& request, std::vector<Entry>& entries) {
  const Index first = request.prev_index + 1;
  const auto wait = replica.state.loads < kFutileLoads ? storage::Wait::kNo : storage::Wait::kForDevice;
  auto read = reader_.read(replica, first, request.prev_index + request.count, kMessageBytes, wait);
  if (!read && read.error().code == storage::ErrorCode::kNotCached) {
    shard_.loop.report({to, request.prev_index, 0, 0});
    load(replica, *read.error().piece);
    return false;
  }
  if (shard_.may_wait_for_device(replica, first)) replica.state.loads = 0;
  if (!read) {
    shard_.repairs.cannot_read(replica, read.error());
    shard_.repairs.fill_later(replica);
    return false;
  }
  entries = std::move(*read);
  request.count = entries.size();
  const Index last = request.prev_index + request.count;
  while (!request.runs.empty() && request.runs.back().last > last) {
    const std::size_t runs = request.runs.size();
    const bool spans_last = runs == 1 || request.runs[runs - 2].last < last;
    if (spans_last) {
      request.runs.back().last = last;
    } else {
      request.runs.pop_back();
    }
  }
  std::erase_if(request.configurations, [&](const auto& c) { return c.first > last; });
  return request.count > 0;
}

void Sender::send_proposed_later(Replica& replica) {
  if (!replica.state.has_proposed) proposed_.push_back(replica.id());
  replica.state.has_proposed = true;
}

void Sender::send_proposed() {
  for (const LogId id : proposed_) {
    Replica* replica = shard_.find(id);
    if (replica == nullptr) continue;
    replica->state.has_proposed = false;
    shard_.loop.step(*replica, raft::Resume{});
  }
  proposed_.clear();
}

void Sender::feed_later(Replica& replica) {
  if (!replica.state.unfed) unfed_.push_back(replica.id());
  replica.state.unfed = true;
}

void Sender::load(Replica& replica, storage::Piece piece) {
  if (replica.state.is_loading) return;
  replica.state.is_loading = true;
  if (loads_ == kFeedLoadsMax) return unloaded_.push_back(replica.id());
  ++loads_;
  if (replica.state.loads < kFutileLoads) ++replica.state.loads;
  piece.is_read_once = true;
  shard_.store->load(piece, [this, alive = std::weak_ptr(alive_), id = replica.id()] {
    if (alive.expired() || shard_.closed) return;
    --loads_;
    load_ended(id);
  });
}

void Sender::load_ended(LogId id) {
  if (Replica* replica = shard_.find(id)) {
    replica->state.is_loading = false;
    feed_later(*replica);
  }
  shard_.loop.schedule_turn();
}

// Goes on with replicas whose peers wait for entries from segments, one after the other.
void Sender::feed_peers() {
  reader_.refill(kFeedBytes);
  // A replica that has waited for its turn looks again, since it may need another piece by now, or none.
  for (std::size_t free = kFeedLoadsMax - loads_; free > 0 && !unloaded_.empty(); --free) {
    load_ended(unloaded_.front());
    unloaded_.pop_front();
  }
  for (std::size_t waiting = unfed_.size(); waiting > 0 && reader_.has_budget(); --waiting) {
    Replica* replica = shard_.find(unfed_.front());
    unfed_.pop_front();
    if (replica == nullptr) continue;
    replica->state.unfed = false;
    shard_.loop.step(*replica, raft::Resume{});
  }
  for (auto& [to, window] : windows_) move_window(to, window);
  std::erase_if(windows_, [](const auto& one) { return one.second.is_idle(); });
  if (!unfed_.empty()) shard_.loop.schedule_turn();
}

}  // namespace kontiki::multiraft
