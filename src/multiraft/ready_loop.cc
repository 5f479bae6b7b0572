#include "multiraft/ready_loop.h"

#include "base/log.h"
#include "multiraft/configuration_codec.h"
#include "multiraft/leadership/lead_moves.h"
#include "multiraft/loss/contradictions.h"
#include "multiraft/loss/newest_copies.h"
#include "multiraft/loss/reminders.h"
#include "multiraft/node.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

constexpr std::int64_t kStalledUs = 1'000'000;  // a disk that has not finished a flush after this

}  // namespace

ReadyLoop::ReadyLoop(ShardParts& shard)
    : shard_(shard), pacer_(shard.clock, shard.options.paced_entries_min) {}

ReadyLoop::~ReadyLoop() {
  shard_.executor.cancel(pause_);
}

void ReadyLoop::schedule_turn() {
  if (turn_scheduled_ || shard_.closed) return;
  turn_scheduled_ = true;
  shard_.executor.post([this] { turn(); });
}

void ReadyLoop::turn() {
  if (shard_.closed) return;
  if (!is_paused()) shard_.sender.send_proposed();  // its steps need no further turn
  turn_scheduled_ = false;
  shard_.applier.deliver_notices();
  shard_.sender.feed_peers();
  shard_.leaders.send_announcements();
  shard_.transport.flush();
  // In a task of its own: what was sent in this one leaves at its end (env::Connection::send).
  if (may_flush()) shard_.executor.post([this] { flush(); });
}

bool ReadyLoop::may_flush() const {
  if (is_paused()) return false;
  return !shard_.closed && !shard_.store->in_flight() && (!staged_.empty() || shard_.store->has_staged());
}

void ReadyLoop::flush() {
  if (!may_flush()) return;
  flushing_ = std::exchange(staged_, {});
  flushing_bytes_ = std::exchange(proposed_bytes_, 0);
  shard_.rooms.flush_begins();
  if (!shard_.store->has_staged()) return flushed();
  pause();
  flush_began_us_ = shard_.clock.monotonic_us();
  shard_.store->flush([this] {
    flush_times_.record(flush_us());
    flush_began_us_.reset();
    flushed();
  });
}

void ReadyLoop::pause() {
  const std::int64_t pause_us = pacer_.pause_us();
  if (pause_us == 0) return;
  pause_ = shard_.executor.schedule(pause_us, [this] {
    pause_ = env::TimerId::kNone;
    schedule_turn();
  });
}

void ReadyLoop::flushed() {
  flushing_bytes_ = 0;
  shard_.rooms.flushed();
  const bool goes_on = !persisted_.empty();
  for (AfterPersist& due : std::exchange(flushing_, {})) persisted_.push_back(std::move(due));
  if (!goes_on) release_persisted();
}

void ReadyLoop::release_persisted() {
  for (std::size_t left = shard_.options.replicas_at_once; left > 0 && !persisted_.empty(); --left) {
    AfterPersist due = std::move(persisted_.front());
    persisted_.pop_front();
    if (due.removed) shard_.leaving.erase(due.log_id);
    Replica* replica = shard_.find(due.log_id);
    if (replica == nullptr) continue;
    for (raft::Message& message : due.messages) shard_.sender.send(*replica, std::move(message));
    if (due.snapshot) {
      if (Peer* peer = shard_.peers.of(due.snapshot->to))
        shard_.transport.send_frame(peer->slot, *due.snapshot);
    }
    if (due.number != 0) step(*replica, raft::Persisted{due.number, due.earlier});
  }
  schedule_turn();
  if (!persisted_.empty()) shard_.executor.post([this] { release_persisted(); });
}

std::int64_t ReadyLoop::flush_us() const {
  return flush_began_us_ ? shard_.clock.monotonic_us() - *flush_began_us_ : 0;
}

bool ReadyLoop::is_disk_stalled() const {
  return flush_us() >= kStalledUs;
}

// What comes from a node that is down is dropped. Otherwise:
//   1. our link to the leader's node breaks, its replicas hear PeerDown and forget their leader;
//   2. an append that it sent before it died arrives, and they follow it again;
//   3. nobody ever tells them that it is dead, and they wait for it for ever.
void ReadyLoop::receive(std::vector<RaftMessage> messages) {
  for (RaftMessage& message : messages) {
    const Peer* from = shard_.peers.of(message.message.from);
    if (from == nullptr || !from->up()) continue;
    if (Replica* replica = shard_.find(message.log_id)) {
      if (shard_.rooms.finds_no_room(*replica, message)) continue;
      if (message.log_id == kMetadataLog && !shard_.node.admission().lets_in(message.message)) continue;
      if (shard_.newest_copies && shard_.newest_copies->withholds(*replica, message.message)) continue;
      if (shard_.moves->withholds_vote(*replica, message.message)) continue;
      // The leader goes on after a moment.
      if (std::holds_alternative<raft::TimeoutNow>(message.message.body) &&
          !shard_.leaders.can_serve(*replica))
        continue;
      if (shard_.closed) return;
      shard_.links.deliver_changes(*replica);  // Reminders needs an earlier PeerDown first
      shard_.reminders->receive(*replica, message.message);
      shard_.contradictions->stop_if_contradicted(*replica, message);
      step(*replica, raft::Receive{std::move(message.message)}, message.entries);
    } else {
      shard_.early.keep(std::move(message), shard_.clock.monotonic_us());
    }
  }
}

bool ReadyLoop::step(Replica& replica, raft::Event event, std::span<const Entry> entries) {
  shard_.links.deliver_changes(replica);
  return step_now(replica, event, entries);
}

bool ReadyLoop::step_now(Replica& replica, const raft::Event& event, std::span<const Entry> entries) {
  if (replica.state.damaged || shard_.closed) return false;
  if (const auto* down = std::get_if<raft::PeerDown>(&event)) shard_.reminders->remember(replica, down->peer);
  const bool doubtful = replica.core().in_doubt();
  effects_.clear();
  replica.state.core.step(event, effects_);
  const bool refused = effects_.refused;
  carry_out(replica, effects_, entries);
  const bool is_new_log =
      replica.core().last_index() <= Index(1);  // the logs of a new cluster begin in doubt
  if (doubtful && !replica.core().in_doubt() && !is_new_log)
    log(LogLevel::kInfo, "{}: the replica is restored", replica.state.machine.log_name());
  // How much of each append went into its message lets the core plan the next one.
  bool is_held = false;
  for (std::size_t i = 0; i < filled_.size(); ++i) {
    is_held |= filled_[i].is_held;
    effects_.clear();
    replica.state.core.step(filled_[i], effects_);
    carry_out(replica, effects_, {});
  }
  filled_.clear();
  if (is_held && replica.is_leader()) shard_.leaders.refresh_in_sync(replica);  // no tick will
  if (!replica.state.active && replica.core().needs_tick()) shard_.ticker.set_active(replica);
  shard_.links.introduce_members(replica);
  return !refused;
}

void ReadyLoop::carry_out(Replica& replica, raft::Effects& effects, std::span<const Entry> entries) {
  if (effects.hard_state) shard_.store->set_hard_state(replica.id(), *effects.hard_state);
  if (effects.append) stage_append(replica, *effects.append, entries);
  if (effects.needs_persist() || !effects.send_after_persist.empty()) await_flush(replica.id(), effects);
  for (raft::Message& message : effects.send_now) shard_.sender.send(replica, std::move(message));
  for (NodeId peer : effects.snapshot_needed) shard_.transfers.send(replica, peer);
  if (effects.role) {
    replica.state.notices.push_back(*effects.role);
    shard_.store->set_has_consumers(replica.id(), effects.role->role == raft::Role::kLeader);
  }
  if (effects.commit) {
    shard_.store->set_committed(replica.id(), effects.commit->to);
    auto* last = replica.state.notices.empty()
                     ? nullptr
                     : std::get_if<raft::CommitRange>(&replica.state.notices.back());
    if (last != nullptr) {
      last->to = effects.commit->to;
    } else {
      replica.state.notices.push_back(*effects.commit);
    }
  }
  // After the commits that they are about.
  for (const raft::ReadState& read : effects.read_states) replica.state.notices.push_back(read);
  if (!replica.state.notices.empty()) shard_.applier.notify(replica);
  schedule_turn();
}

// A leader's proposals are steps without messages. Those of one flush share one Persisted.
void ReadyLoop::await_flush(LogId id, raft::Effects& effects) {
  constexpr std::size_t kLookedAtMax = 32;
  const auto newest = std::span(staged_).last(std::min(staged_.size(), kLookedAtMax));
  const auto last = std::ranges::find(newest.rbegin(), newest.rend(), id, &AfterPersist::log_id);
  if (last != newest.rend() && last->number != 0 && last->messages.empty() &&
      effects.send_after_persist.empty()) {
    last->earlier += effects.number - std::exchange(last->number, effects.number);
    return;
  }
  staged_.push_back({id, effects.number, std::exchange(effects.send_after_persist, {}), std::nullopt, false});
}

void ReadyLoop::stage_append(Replica& replica, const raft::AppendRange& range,
                             std::span<const Entry> entries) {
  using Source = raft::AppendRange::Source;
  if (range.source == Source::kTermStart || range.source == Source::kConfiguration) {
    const bool is_members = range.source == Source::kConfiguration;
    Entry entry;
    entry.header.index = range.first;
    entry.header.term = range.term;
    entry.header.base_offset = shard_.store->next_offset(replica.id());
    entry.header.kind = is_members ? EntryKind::kConfiguration : EntryKind::kTermStart;
    if (is_members) entry.payload = encode_configuration(replica.core().configuration());
    shard_.store->append(replica.id(), std::span(&entry, 1));
    return;
  }
  // Of what a message or proposal brought, the core wants [first, last]; the rest is there already.
  CHECK(!entries.empty() && entries.front().header.index <= range.first &&
        entries.back().header.index >= range.last);
  const auto skip = static_cast<std::size_t>(range.first - entries.front().header.index);
  const auto count = static_cast<std::size_t>(range.last - range.first) + 1;
  entries = entries.subspan(skip, count);
  pacer_.count_entries(count);
  if (range.source == Source::kProposal) {
    shard_.learners.add_proposed(replica, entries);
    shard_.sender.count_proposed(payload_bytes(entries));
    proposed_bytes_ += payload_bytes(entries);
  }
  shard_.rooms.count_appended(payload_bytes(entries));
  shard_.store->append(replica.id(), entries);
}

void ReadyLoop::cancel_after_persist(LogId id) {
  const auto is_its = [&](const AfterPersist& due) { return due.log_id == id; };
  for (auto* waiting : {&staged_, &flushing_}) std::erase_if(*waiting, is_its);
  std::erase_if(persisted_, is_its);
}

}  // namespace kontiki::multiraft
