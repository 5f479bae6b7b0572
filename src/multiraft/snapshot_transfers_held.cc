// SnapshotTransfers: the held entries that go with a snapshot. The member saves the state first, and so can clean its
// own segments by it. Then it asks for one piece after the other, from where its store says. With the last piece it
// installs the snapshot. Pieces of different leaders and offers fit together, since each lacks only entries that a
// committed state does not need.
#include "multiraft/shard_parts.h"
#include "multiraft/snapshot_transfers.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kThrottledPieceUs = 20'000;
constexpr int kHeldLoadsMax =
    8;  // then the system keeps nothing in memory, and the read waits for the device

}  // namespace

// ---- the leader's side ----------------------------------------------------------------------------------

void SnapshotTransfers::held_wanted(const HeldWanted& wanted, int loads) {
  Replica* replica = shard_.find(wanted.log_id);
  const auto sent = sent_snapshots_.find({wanted.log_id, wanted.from});
  const Peer* peer = shard_.peers.of(wanted.from);
  if (replica == nullptr || sent == sent_snapshots_.end() || peer == nullptr || shard_.closed) return;
  const SnapshotTransfer& offer = sent->second.whole;
  const bool still_leads = replica->is_leader() && replica->term() == offer.term;
  if (!still_leads || offer.number != wanted.number || wanted.after >= offer.start.index) return;
  sent->second.until_us = shard_.clock.monotonic_us() + kPiecesUs;
  const auto again = [this, alive = std::weak_ptr(alive_), wanted](int loads_so_far) {
    return [this, alive, wanted, loads_so_far] {
      if (!alive.expired()) held_wanted(wanted, loads_so_far);
    };
  };
  if (!shard_.learners.may_fill(*replica, wanted.from)) {
    shard_.executor.schedule(kThrottledPieceUs, again(loads));
    return;
  }
  auto piece = replica->read_held(wanted.after + 1, offer.start.index, shard_.options.snapshot_piece_bytes,
                                  loads < kHeldLoadsMax ? storage::Wait::kNo : storage::Wait::kForDevice);
  if (!piece) {
    // After any other error the offer expires, and is made anew.
    if (piece.error().code == storage::ErrorCode::kNotCached)
      replica->load(*piece.error().piece, again(loads + 1));
    return;
  }
  shard_.learners.charge(*replica, wanted.from, payload_bytes(piece->entries));
  shard_.transport.send_frame(peer->slot,
                              HeldEntries{wanted.log_id, wanted.to, wanted.from, std::move(*piece)});
}

// ---- the member's side ----------------------------------------------------------------------------------

// Requires that the offered state, or a newer one, is durable and restored. False if nothing is missing.
bool SnapshotTransfers::begin_fetch(Replica& replica, const SnapshotTransfer& snapshot) {
  // The saved state has every configuration that is committed here.
  replica.state.snapshot_applied = replica.core().commit();
  shard_.store->begin_fetch(snapshot.log_id, snapshot.start.index);
  shard_.upkeep.start_moved(replica);
  if (shard_.store->has_fetched(snapshot.log_id, snapshot.start.index)) return false;
  Fetch& fetch = fetches_[snapshot.log_id];
  fetch.offer = snapshot;
  fetch.offer.state = {};
  fetch_next(snapshot.log_id);
  return true;
}

// Null, and the fetch is over, if the replica does not need the snapshot any more.
Replica* SnapshotTransfers::fetching_replica(LogId id) {
  const auto fetch = fetches_.find(id);
  if (fetch == fetches_.end() || shard_.closed) return nullptr;
  Replica* replica = shard_.find(id);
  const SnapshotTransfer& offer = fetch->second.offer;
  const bool has_state =
      replica != nullptr && !replica->state.damaged && replica->state.applied >= offer.applied;
  if (has_state && !reaches(*replica, offer.start)) return replica;
  answer(offer, has_state);
  fetches_.erase(fetch);
  return nullptr;
}

void SnapshotTransfers::fetch_next(LogId id) {
  Replica* replica = fetching_replica(id);
  if (replica == nullptr) return;
  Fetch& fetch = fetches_.at(id);
  const SnapshotTransfer& offer = fetch.offer;
  fetch.is_paused = replica->state.snapshot_under_way;
  if (fetch.is_paused) return;
  if (shard_.store->has_fetched(id, offer.start.index))
    return install(*replica, fetches_.extract(id).mapped().offer);
  // Its own segments are cleaned meanwhile, by the states that are offered.
  fetch.is_paused = shard_.rooms.room_of(offer.to) >= DiskRoom::kReserve || shard_.store->waits_for_room();
  const Peer* peer = shard_.peers.of(offer.from);
  if (fetch.is_paused || peer == nullptr) return;
  shard_.transport.send_frame(
      peer->slot, HeldWanted{id, offer.to, offer.from, offer.number, shard_.store->fetched_to(id)});
}

void SnapshotTransfers::receive_held(const HeldEntries& held) {
  const LogId id = held.log_id;
  const Replica* replica = fetching_replica(id);
  if (replica == nullptr) return;
  const SnapshotTransfer& offer = fetches_.at(id).offer;
  if (held.to != offer.to || held.from != offer.from || held.piece.reached > offer.start.index) return;
  shard_.store->add_fetched(
      id, held.piece, held.piece.reached == offer.start.index,
      [this, id](const Result<void, storage::Error>& added) {
        if (added) return fetch_next(id);
        // A piece that is out of turn answers an earlier question.
        const auto fetch = fetches_.find(id);
        if (fetch == fetches_.end() || added.error().code == storage::ErrorCode::kNotFound) return;
        fetch->second.is_paused = true;
        if (added.error().code != storage::ErrorCode::kNoSpace)
          shard_.repairs.cannot_read(*shard_.find(id), added.error());
      },
      LogUpkeep::shares_start(*replica));
}

void SnapshotTransfers::resume_fetches() {
  std::vector<LogId> ids;
  for (const auto& [id, fetch] : fetches_) ids.push_back(id);
  for (const LogId id : ids)
    if (fetching_replica(id) != nullptr && fetches_.at(id).is_paused) fetch_next(id);
}

}  // namespace kontiki::multiraft
