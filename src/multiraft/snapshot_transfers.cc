#include "multiraft/snapshot_transfers.h"

#include "base/log.h"
#include "multiraft/configuration_codec.h"
#include "multiraft/forgetful_filter.h"
#include "multiraft/loss/contradictions.h"
#include "multiraft/saved_members.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace kontiki::multiraft {
namespace {

// Of the same state, from where the last one ended.
bool follows(const std::vector<SnapshotTransfer>& pieces, const SnapshotTransfer& next) {
  if (pieces.empty()) return next.at == 0 && next.state.size() < next.bytes;
  const SnapshotTransfer& last = pieces.back();
  return next.from == last.from && next.term == last.term && next.number == last.number &&
         next.bytes == last.bytes && next.at == last.at + last.state.size() && !next.state.empty() &&
         next.state.size() <= next.bytes - next.at;
}

SnapshotTransfer joined(const std::vector<SnapshotTransfer>& pieces) {
  Buffer state(pieces.back().bytes);
  for (const SnapshotTransfer& piece : pieces)
    std::memcpy(state.data() + piece.at, piece.state.data(), piece.state.size());
  SnapshotTransfer whole = pieces.front();
  whole.state = Slice(state);
  return whole;
}

// The offer names the term of one entry, as an append without entries does.
RaftMessage as_probe(const SnapshotTransfer& offer) {
  raft::AppendRequest probe;
  probe.prev_index = offer.start.index;
  probe.prev_term = offer.start.term;
  return {offer.log_id, {offer.from, offer.to, offer.term, probe}, {}};
}

// The replica will have its own held entries and the leader's, but only one of the two states. That state must know the
// aborted records of both.
enum class StateFit : std::uint8_t {
  kFits,
  kUnreadable,
  kOwnStateGoes,  // the log is empty, and the own state cannot judge the leader's records
  kOwnEntriesGo,  // neither state can judge all records
};

StateFit fit_of(const storage::Store& store, const Replica& replica, const SnapshotTransfer& offer) {
  // A fetch ends with an offer whose state is restored already.
  if (offer.state.empty() || (!offer.has_held && offer.applied > replica.state.applied))
    return StateFit::kFits;
  const auto holding = replica.state.machine.holding();
  const auto* filter = holding ? dynamic_cast<const ForgetfulFilter*>(holding->filter.get()) : nullptr;
  if (filter == nullptr) return StateFit::kFits;
  const Offset own = filter->forgotten_below();
  const std::optional<Offset> offered = filter->forgotten_in(offer.state);
  if (!offered) return StateFit::kUnreadable;
  const LogId id = replica.id();
  // An offer without held entries replaces all of them.
  const bool has_entries = offer.has_held && (store.last(id) > Index(0) || store.fetched_to(id) > Index(0));
  if (offer.applied > replica.state.applied)
    return has_entries && *offered > std::max(own, store.clean_below(id)) ? StateFit::kOwnEntriesGo
                                                                          : StateFit::kFits;
  if (own <= *offered) return StateFit::kFits;
  return has_entries ? StateFit::kOwnEntriesGo : StateFit::kOwnStateGoes;
}

}  // namespace

void SnapshotTransfers::expire(std::int64_t now_us) {
  resume_fetches();
  std::erase_if(began_empty_, [this](const auto& entry) { return shard_.find(entry.first) == nullptr; });
  std::erase_if(received_snapshots_, [&](const auto& entry) { return entry.second.until_us <= now_us; });
  std::erase_if(sent_snapshots_, [&](const auto& entry) {
    if (entry.second.until_us > now_us) return false;
    const auto& [log_id, to] = entry.first;
    if (Replica* sender = shard_.find(log_id)) send_later(*sender, to);  // the answer was lost
    return true;
  });
}

// A disk that does not answer now may do so later. The core asks again, after a while.
void SnapshotTransfers::send_later(Replica& replica, NodeId to) {
  shard_.executor.post([this, id = replica.id(), to] {
    if (Replica* again = shard_.find(id)) shard_.loop.step(*again, raft::SnapshotSent{to, false});
  });
}

void SnapshotTransfers::send(Replica& replica, NodeId to) {
  const Peer* peer = shard_.peers.of(to);
  const auto sent = sent_snapshots_.find({replica.id(), to});
  if (sent != sent_snapshots_.end() && sent->second.whole.term == replica.term() &&
      sent->second.whole.start == shard_.store->start(replica.id()))
    return;  // the core has asked the member how far it is, which is still getting it
  auto snapshot = shard_.store->load_snapshot(replica.id());
  if (!snapshot) {
    if (snapshot.error().is_damage()) {
      shard_.upkeep.save_anew(replica, snapshot.error());
    } else {
      shard_.repairs.cannot_read(replica, snapshot.error());
    }
    return send_later(replica, to);
  }
  if (peer == nullptr) return;
  CHECK(snapshot->has_value(), "the log was cut without a snapshot");
  auto saved = decode_saved_state((*snapshot)->state);
  if (!saved)
    return shard_.repairs.set_aside(
        replica, {storage::ErrorCode::kDamaged, "the snapshot's configurations cannot be read"});
  SnapshotTransfer transfer;
  transfer.log_id = replica.id();
  transfer.from = replica.core().self();
  transfer.to = to;
  transfer.term = replica.term();
  transfer.start = shard_.store->start(replica.id());
  transfer.applied = (*snapshot)->applied;
  transfer.configuration = replica.core().configuration_at(transfer.start.index);
  transfer.number = ++last_snapshot_;
  transfer.bytes = saved->state.size();
  transfer.state = std::move(saved->state);
  transfer.has_held = shard_.store->has_held(replica.id());
  CHECK(transfer.applied >= transfer.start.index, "retention went past the newest snapshot");
  log(LogLevel::kInfo, "{}: sending a snapshot at {} to node {}", replica.state.machine.log_name(),
      transfer.applied.value, peer->broker.value);
  send_piece(replica, transfer, 0);
  if (transfer.bytes <= shard_.options.snapshot_piece_bytes) transfer.state = {};
  sent_snapshots_[{replica.id(), to}] = {std::move(transfer), shard_.clock.monotonic_us() + kPiecesUs};
}

void SnapshotTransfers::send_piece(const Replica& replica, const SnapshotTransfer& whole, std::uint64_t at) {
  SnapshotTransfer piece = whole;
  piece.at = at;
  piece.state =
      whole.state.sub(at, std::min<std::uint64_t>(shard_.options.snapshot_piece_bytes, whole.bytes - at));
  shard_.learners.charge(replica, piece.to, piece.state.size());
  shard_.transport.send_frame(shard_.peers.of(piece.to)->slot, piece);
}

void SnapshotTransfers::piece_wanted(const SnapshotWanted& wanted) {
  Replica* replica = shard_.find(wanted.log_id);
  const auto sent = sent_snapshots_.find({wanted.log_id, wanted.from});
  if (replica == nullptr || sent == sent_snapshots_.end()) return;
  auto& [whole, until_us] = sent->second;
  if (whole.number != wanted.number || wanted.at >= whole.state.size()) return;
  until_us = shard_.clock.monotonic_us() + kPiecesUs;
  send_piece(*replica, whole, wanted.at);
}

void SnapshotTransfers::answered(const SnapshotDone& done) {
  Replica* replica = shard_.find(done.log_id);
  const auto sent = sent_snapshots_.find({done.log_id, done.from});
  if (replica == nullptr || sent == sent_snapshots_.end() || sent->second.whole.number != done.number) return;
  sent_snapshots_.erase(sent);
  shard_.loop.step(*replica, raft::SnapshotSent{done.from, done.installed});
}

// Every offer is answered, or the leader would wait for ever: it asks for no progress while a snapshot is on
// its way. And like any other request of a leader it tells a term and is told a newer one (Raft paper 7), as
// an append of nothing: a leader that sends snapshots sends nothing else, and would never hear that it is
// outdated.
void SnapshotTransfers::receive(SnapshotTransfer piece) {
  Replica* replica = shard_.find(piece.log_id);
  if (replica != nullptr)
    shard_.loop.receive({{piece.log_id, {piece.from, piece.to, piece.term, raft::AppendRequest{}}, {}}});
  if (replica != nullptr && !shard_.closed)
    shard_.contradictions->stop_if_contradicted(*replica, as_probe(piece));
  const bool wanted = replica != nullptr && !replica->state.damaged && piece.to == replica->core().self() &&
                      piece.term >= replica->term() && !replica->state.snapshot_under_way;
  if (!wanted || reaches(*replica, piece.start)) return answer(piece, wanted);
  if (piece.state.size() == piece.bytes) return install(*replica, piece);

  auto& [pieces, until_us] = received_snapshots_[piece.log_id];
  if (piece.at == 0) pieces.clear();
  if (!follows(pieces, piece)) return answer(piece, false);
  until_us = shard_.clock.monotonic_us() + kPiecesUs;
  pieces.push_back(std::move(piece));
  const SnapshotTransfer& last = pieces.back();
  if (const std::uint64_t end = last.at + last.state.size(); end < last.bytes) {
    if (Peer* peer = shard_.peers.of(last.from))
      shard_.transport.send_frame(peer->slot,
                                  SnapshotWanted{last.log_id, last.to, last.from, last.number, end});
    return;
  }
  const SnapshotTransfer whole = joined(pieces);
  received_snapshots_.erase(whole.log_id);
  install(*replica, whole);
}

// A deletion of a key goes when all members have compacted their logs beyond it. The files of an old copy, or of an earlier
// membership, were not among those logs. So they may have a value whose deletion the leader cannot send any more.
// A long fill needs a second snapshot, since the leader's start moves meanwhile. That one must not begin the fill again.
bool SnapshotTransfers::may_have_deleted_keys(const Replica& replica, const SnapshotTransfer& offer) const {
  const auto empty = began_empty_.find(replica.id());
  if (empty != began_empty_.end() && empty->second == replica.core().options().member_since) return false;
  return offer.has_held && !offer.state.empty() && (shard_.accepts_old_copy || !replica.core().is_itself()) &&
         replica.state.machine.compaction_rule() && replica.next_offset() > Offset(0);
}

void SnapshotTransfers::install(Replica& replica, const SnapshotTransfer& snapshot) {
  const bool newer = snapshot.applied > replica.state.applied;
  // What cannot be read must not take the place of what can.
  if (newer && !replica.state.machine.can_restore(snapshot.state)) return answer(snapshot, false);
  if (replica.next_offset() == Offset(0)) began_empty_[replica.id()] = replica.core().options().member_since;
  // If the others need this replica for a majority, it catches up with its own files first.
  if (may_have_deleted_keys(replica, snapshot))
    shard_.repairs.refill_outdated(replica, "its files are too old, and may have keys that were deleted");
  if (replica.state.damaged) return answer(snapshot, false);
  replica.state.snapshot_under_way = true;
  const StateFit fit = fit_of(*shard_.store, replica, snapshot);
  if (fit == StateFit::kOwnEntriesGo)
    shard_.repairs.refill(replica, {storage::ErrorCode::kDamaged,
                                    "it is too far behind to tell its aborted records from committed ones"});
  if (fit == StateFit::kOwnEntriesGo || fit == StateFit::kUnreadable) {
    replica.state.snapshot_under_way = false;
    return answer(snapshot, false);
  }
  fetches_.erase(snapshot.log_id);  // no piece of an earlier offer may follow that verdict
  if (fit == StateFit::kOwnStateGoes) {
    CHECK(replica.state.machine.restore(snapshot.state), "the filter has read it");
    replica.state.applied = snapshot.applied;
  }
  // The state is durable before the log is dropped: a crash in between leaves the old log with a newer state,
  // which skips what it has. After such a crash our own state may be newer than what is offered: then it
  // stays.
  const Index applied = newer ? snapshot.applied : replica.state.applied;
  shard_.upkeep.forget_applied(replica);
  const Slice state = newer ? snapshot.state : replica.state.machine.snapshot();
  shard_.store->save_snapshot(snapshot.log_id, applied, state_to_install(replica, snapshot, state),
                              [this, snapshot] { installed(snapshot); });
}

void SnapshotTransfers::installed(const SnapshotTransfer& snapshot) {
  Replica* replica = shard_.find(snapshot.log_id);
  if (replica == nullptr) return answer(snapshot, false);
  replica->state.snapshot_under_way = false;
  // Configurations between the new start and the state's index did not come with it, so the log may not be
  // cut there before a snapshot of our own holds them.
  replica->state.snapshot_applied = std::min(snapshot.start.index, replica->state.applied);
  replica->state.is_snapshot_found = false;
  if (replica->state.damaged || reaches(*replica, snapshot.start))
    return answer(snapshot, !replica->state.damaged);
  if (snapshot.applied > replica->state.applied)
    CHECK(replica->state.machine.restore(snapshot.state), "it was tried before it was saved");
  replica->state.applied = std::max(replica->state.applied, snapshot.applied);
  if (snapshot.has_held && begin_fetch(*replica, snapshot)) return;
  shard_.store->reset(snapshot.log_id, snapshot.start, snapshot.has_held);
  shard_.loop.step(
      *replica, raft::SnapshotInstalled{snapshot.start.index, snapshot.start.term, snapshot.configuration});
  replica->state.machine.log_start_moved(shard_.store->held_start(snapshot.log_id));
  shard_.loop.after_persist(
      {snapshot.log_id,
       0,
       {},
       SnapshotDone{snapshot.log_id, snapshot.to, snapshot.from, snapshot.number, true}});
  shard_.loop.schedule_turn();
}

// The log goes on from `start` as it is, so appends can, and nothing must be dropped.
bool SnapshotTransfers::reaches(const Replica& replica, const LogStart& start) {
  return replica.core().commit() >= start.index || replica.core().term_at(start.index) == start.term;
}

void SnapshotTransfers::answer(const SnapshotTransfer& snapshot, bool installed) {
  if (Peer* peer = shard_.peers.of(snapshot.from))
    shard_.transport.send_frame(
        peer->slot, SnapshotDone{snapshot.log_id, snapshot.to, snapshot.from, snapshot.number, installed});
}

}  // namespace kontiki::multiraft
