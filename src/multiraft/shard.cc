#include "multiraft/shard.h"

#include "base/log.h"
#include "model/era.h"
#include "multiraft/leadership/lead_moves.h"
#include "multiraft/loss/contradicted_copy.h"
#include "multiraft/loss/contradictions.h"
#include "multiraft/loss/newest_copies.h"
#include "multiraft/loss/reminders.h"
#include "multiraft/node.h"
#include "multiraft/repair/entry_fetcher.h"
#include "multiraft/saved_members.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {
namespace {

// A shard hands its leaderships over when a flush has run for so long.
constexpr std::int64_t kLeaveLeadsUs = 5'000'000;

// Leaders and shards are dealt out by the ids in turn, so the lot must not follow them. Up to six voters divide the
// lots evenly.
std::uint8_t successor_lot_of(LogId id) {
  constexpr std::uint64_t kLots = 240;
  return static_cast<std::uint8_t>(1 + Prng(id.value).below(kLots));
}

void campaign_in_new_era(raft::Restored& restored, const StateMachine& machine, std::int64_t wall_ms) {
  if (const auto term = term_after_copy(restored.hard_state.term, wall_ms))
    restored.campaign_term_min = *term;
  else
    log(LogLevel::kError,
        "{} has gone back in time {} times, and skips no more numbers. Remove --accept-old-copy. If the data folder is an old copy, restart all clients.",
        machine.log_name(), era_of(restored.hard_state.term));
}

}  // namespace

Shard::Shard(Node& node, std::size_t number, env::Clock& clock, env::Executor& executor,
             std::unique_ptr<storage::Store> store) {
  const NodeOptions& options = node.options();
  const auto link_up = [this, &node](NodeId slot, NodeId broker) {
    node.executors_[0]->post([&node, slot, broker] { node.liveness_->met(slot, broker, 0); });
    parts_->links.set_link(slot, true);
  };
  const auto link_down = [this](NodeId slot) { parts_->links.set_link(slot, false); };
  const auto refused = [&node](const SharedRoster& roster) {
    node.executors_[0]->post([&node, roster] { node.events_.roster_offered(roster, RosterSource::kCalled); });
  };
  parts_.reset(
      new ShardParts{.node = node,
                     .number = number,
                     .shard_count = node.executors_.size(),
                     .clock = clock,
                     .executor = executor,
                     .options = options,
                     .store = std::move(store),
                     .transport = Transport(node.network_, executor, options, node.introduction(number),
                                            options.seed + number, {link_up, link_down, refused}),
                     .events = node.events_,
                     .process = node.process_});
  for (std::size_t other = 0; other < parts_->shard_count; ++other)
    if ((number == 0) != (other == 0)) parts_->stalls.watch(other);
  moves_ = std::make_unique<LeadMoves>(*parts_);
  parts_->moves = moves_.get();
  parts_->entry_fetcher = std::make_shared<EntryFetcher>(*parts_);
  parts_->contradictions = std::make_shared<Contradictions>(*parts_);
  parts_->reminders = std::make_shared<Reminders>(*parts_);
  for (storage::RecoveredLog& found : parts_->store->take_recovered()) {
    const LogId id = found.log_id;
    parts_->recovered.emplace(id, std::move(found));
  }
}

Shard::~Shard() = default;

void Shard::start() {
  parts_->transport.start();
  upkeep_timer_ = parts_->executor.schedule(parts_->options.upkeep_us, [this] { upkeep(); });
}

void Shard::close() {
  if (std::exchange(parts_->closed, true)) return;
  parts_->ticker.stop();
  moves_->stop();
  parts_->executor.cancel(std::exchange(upkeep_timer_, env::TimerId::kNone));
  parts_->transport.stop();
  parts_->store->close();
}

Replica* Shard::find(LogId id) {
  return parts_->find(id);
}

bool Shard::reaches(NodeId node) const {
  const Peer* peer = parts_->peers.of(node);
  return peer != nullptr && peer->up();
}

bool Shard::is_half_open(NodeId node) const {
  const Peer* peer = parts_->peers.of(node);
  return peer != nullptr && (peer->alive != peer->link_up || parts_->transport.awaits_greeting(peer->slot));
}

std::uint64_t Shard::carried_bytes(NodeId node) const {
  const Peer* peer = parts_->peers.of(node);
  if (peer == nullptr) return 0;
  return parts_->transport.sent_bytes(peer->slot) +
         parts_->node.server_->received_bytes(parts_->number, peer->slot);
}

void Shard::follow_links(LinkAdvice advice) {
  moves_->follow(std::move(advice));
}

void Shard::call(NodeId node, const Slice& request, std::int64_t timeout_us, CallDone done) {
  const Peer* peer = parts_->peers.of(node);
  parts_->calls.call(peer == nullptr ? kNoNode : peer->slot, request, timeout_us, std::move(done));
}

std::vector<LogId> Shard::orphans() const {
  std::vector<LogId> ids;
  for (const auto& [id, found] : parts_->recovered) ids.push_back(id);
  std::sort(ids.begin(), ids.end());
  return ids;
}

Result<Replica*, storage::Error> Shard::create_replica(LogId id, NodeId self,
                                                       const Configuration& configuration,
                                                       StateMachine& machine, Origin origin,
                                                       const Membership& membership) {
  CHECK(!parts_->replicas.contains(id) && !parts_->leaving.contains(id), "a group is created once");
  // A partition that this copy lacks may be in the copy of another broker.
  if (parts_->newest_copies && (parts_->recovered.contains(id) || (id != kMetadataLog && !parts_->complete)))
    parts_->newest_copies->add(id);
  raft::Restored restored;
  Index applied, covered;
  std::string loss;
  if (const auto at = parts_->recovered.find(id); at != parts_->recovered.end()) {
    // With another list of seeds a slot is another broker's, who must not get the vote that was given in this
    // term: from here on it counts as our own. (docs/design/consensus.md)
    if (NodeId& vote = at->second.hard_state.voted_for; id == kMetadataLog && vote != kNoNode) vote = self;
    if (at->second.hard_state.doubt == kContradicted && parts_->accepts_old_copy)
      at->second.damage = "--accept-old-copy gives up the entries that a leader has contradicted";
    auto recovered = recover(*parts_->store, at->second, configuration, machine);
    if (!recovered && !recovered.error().is_damage()) return unexpected(recovered.error());
    if (recovered) {
      restored = std::move(recovered->restored);
      applied = recovered->applied;
      covered = recovered->covered;
      loss = at->second.loss;
    } else {
      log(LogLevel::kError, "{}: {}; this replica is set aside until its peers have repaired it",
          machine.log_name(), recovered.error().message);
      restored.hard_state = ReplicaRepair::doubt(at->second.hard_state, parts_->repairs.new_token(id));
      restored.configuration = configuration;
      parts_->store->discard(id, restored.hard_state);
      parts_->entry_fetcher->note_set_aside(id);
    }
    parts_->recovered.erase(at);
    if (parts_->accepts_old_copy) campaign_in_new_era(restored, machine, parts_->clock.wall_ms());
  } else {
    parts_->store->create(id);
    restored.configuration = configuration;
    restored.hard_state.term = membership.term;
    // Where anything else is, or was set aside, the replica was there too. Before the executors run, so the
    // other shards may be looked at.
    const auto has_data = [](const auto& shard) {
      return !shard->parts_->recovered.empty() || shard->parts_->store->set_aside();
    };
    if (origin == Origin::kFounding && std::ranges::any_of(parts_->node.shards_, has_data))
      origin = Origin::kLost;
    if (origin == Origin::kLost) {
      const bool is_new_here = membership.since > 0 || (id == kMetadataLog && self == parts_->options.self);
      log(is_new_here ? LogLevel::kInfo : LogLevel::kWarning,
          "{}: its data is not here; its peers will have to bring it", machine.log_name());
    }
    if (origin != Origin::kNew)
      restored.hard_state = ReplicaRepair::doubt(restored.hard_state, origin == Origin::kFounding
                                                                          ? Founding::kUnnamed
                                                                          : parts_->repairs.new_token(id));
    if (restored.hard_state != HardState{}) parts_->store->set_hard_state(id, restored.hard_state);
  }
  parts_->loop.schedule_turn();

  raft::Options options;
  options.self = self;
  options.member_since = membership.since;
  options.listens_first = id == kMetadataLog && parts_->options.listen;
  options.successor_lot = successor_lot_of(id);
  // Members of one log, and replicas of one node, must not draw the same election timeouts.
  const std::uint64_t seed =
      (parts_->options.seed * 31 + id.value) * 0x9E3779B97F4A7C15ull + static_cast<std::uint32_t>(self.value);
  auto& replica = parts_->replicas[id];
  replica = std::make_unique<Replica>(*parts_, id, options, restored, Prng(seed), machine);
  replica->state.next_peer_change = parts_->links.next_change();
  if (is_contradicted(*replica))
    parts_->contradictions->keep_stopped(*replica);
  else if (restored.hard_state.doubt.open)
    parts_->last_resort.began_in_doubt(id, std::move(loss));
  replica->state.applied = applied;
  replica->state.snapshot_applied = covered;
  replica->state.is_snapshot_found = covered > Index(0);
  if (restored.start > Index(0)) machine.log_start_moved(parts_->store->held_start(id));
  if (restored.commit > applied) {
    replica->state.notices.push_back(raft::CommitRange{applied, restored.commit});
    parts_->applier.notify(*replica);
  }
  // Members that do not answer now, also those never heard of: nobody may be taken for alive who has not said
  // so.
  parts_->links.introduce_members(*replica);
  if (replica->core().needs_tick()) parts_->ticker.set_active(*replica);
  parts_->loop.receive(parts_->early.take(id));
  return replica.get();
}

void Shard::remove_replica(LogId id) {
  if (Replica* replica = find(id)) {
    replica->refuse_reads();
    parts_->upkeep.forget_applied(*replica);
  }
  parts_->replicas.erase(id);
  parts_->repairs.forget(id);
  parts_->reminders->forget(id);
  if (parts_->newest_copies) parts_->newest_copies->forget(id);
  parts_->findings.clear_replica(parts_->options.self, id);
  parts_->recovered.erase(id);
  if (parts_->store->has(id)) {
    parts_->leaving.insert(id);
    parts_->loop.after_persist({id, 0, {}, std::nullopt, true});
  }
  parts_->store->remove(id);
  parts_->loop.schedule_turn();
}

void Shard::upkeep() {
  const std::int64_t now = parts_->clock.monotonic_us();
  watch_stalls(now);
  parts_->upkeep.read_clock(now);
  parts_->early.expire(now);
  parts_->transfers.expire(now);
  parts_->repairs.release_needed();
  parts_->entry_fetcher->upkeep();
  parts_->learners.release_unused_share();
  parts_->last_resort.look(now);
  // What is done to files would hold up the shard, too.
  if (!parts_->loop.is_disk_stalled()) {
    parts_->upkeep.visit_next_replicas();
  } else if (parts_->loop.flush_us() >= kLeaveLeadsUs) {
    parts_->leaders.hand_over_stalled();
  }
  upkeep_timer_ = parts_->executor.schedule(parts_->options.upkeep_us, [this] { upkeep(); });
}

// Shard 0 sends its pulse to each shard that has answered the last one.
void Shard::watch_stalls(std::int64_t now_us) {
  StallWatch& stalls = parts_->stalls;
  std::vector<Shard*> answered;
  for (std::size_t i = 1; i < parts_->shard_count && parts_->number == 0; ++i)
    if (stalls.has_pulse(i)) answered.push_back(&parts_->node.shard(i));
  // A flush that waits for room is a full disk, which still serves consumers.
  stalls.look(now_us, parts_->options.upkeep_us,
              parts_->store->waits_for_room() ? 0 : parts_->loop.flush_us());
  for (Shard* other : answered)
    other->executor().post([&first = *this, other, pulse = stalls.of_broker()] {
      other->parts_->stalls.heard(0, pulse);
      first.executor().post([&first, from = other->number(), answer = other->parts_->stalls.own()] {
        first.parts_->stalls.heard(from, answer);
      });
    });
  leave_if_stalled();
}

void Shard::leave_if_stalled() {
  const StallWatch& stalls = parts_->stalls;
  Transport& transport = parts_->transport;
  // A blocked shard cannot hand over, and its followers wait for it while any frame of this broker comes. Fewer than two
  // other brokers could elect nobody.
  const bool may_leave = transport.is_silent() || std::ranges::count_if(parts_->peers.all(), &Peer::up) >= 2;
  transport.set_silent(stalls.of_broker().blocked_us >= StallWatch::kHangsUs && may_leave);
  if (stalls.hangs() && !transport.is_silent())
    for (const auto& [id, replica] : parts_->replicas)
      if (replica->is_leader()) parts_->leaders.hand_over(*replica);

  // Last, since the broker's log may be on the same disk.
  if (stalls.stalled_us() > 0 && (parts_->number == 0 || stalls.is_blocked(0)))
    parts_->findings.raise(hanging_disk(parts_->options.self));
  else
    parts_->findings.clear(FindingKind::kDiskHangs, parts_->options.self);
}

std::size_t Shard::number() const {
  return parts_->number;
}

env::Executor& Shard::executor() {
  return parts_->executor;
}

const LeaderTable& Shard::leaders() const {
  return parts_->leaders.table();
}

Findings& Shard::findings() {
  return parts_->findings;
}

std::int64_t Shard::stalled_us() const {
  return parts_->stalls.stalled_us();
}

bool Shard::hangs() const {
  return parts_->stalls.hangs();
}

void Shard::write_wal_notes() {
  parts_->store->write_notes();
}

void Shard::mark_flushes() {
  parts_->store->mark_flushes();
}

void Shard::set_erase_ms(std::int64_t ms) {
  parts_->store->set_erase_ms(ms);
  parts_->upkeep.set_erase_ms(ms);
}

void Shard::accept_old_copy(env::Task on_mixed) {
  parts_->newest_copies = std::make_shared<NewestCopies>(*parts_, std::move(on_mixed));
  parts_->accepts_old_copy = true;
}

void Shard::replicas_complete() {
  parts_->complete = true;
}

bool Shard::is_leaving(LogId id) const {
  return parts_->leaving.contains(id);
}

void Shard::forget_leader(LogId id) {
  parts_->leaders.forget(id);
}

bool Shard::is_orphan(LogId id) const {
  return parts_->recovered.contains(id);
}

EntryFetcher& Shard::entry_fetcher() {
  return *parts_->entry_fetcher;
}

storage::Stats Shard::storage_stats() const {
  return parts_->store->stats();
}

std::size_t Shard::replica_count() const {
  return parts_->replicas.size();
}

const Histogram& Shard::flush_times() const {
  return parts_->loop.flush_times();
}

const Histogram& Shard::commit_times() const {
  return parts_->applier.commit_times();
}

std::size_t Shard::replicas_in_doubt() const {
  return parts_->repairs.replicas_in_doubt();
}

void ShardParts::announce_filling(bool is_filling) {
  for (std::size_t i = 0; i < shard_count; ++i) {
    if (i == number) continue;
    Shard& other = node.shard(i);
    other.executor().post([&other, is_filling] { other.parts().learners.count_other_shard(is_filling); });
  }
}

bool Shard::is_disk_full(NodeId broker) const {
  return parts_->rooms.room_of(broker) != DiskRoom::kEnough;
}

void Shard::set_learner_bytes_per_second(std::size_t rate) {
  parts_->learners.set_rate(rate);
}

WallAhead Shard::wall_ahead() {
  return parts_->upkeep.wall_ahead();
}

}  // namespace kontiki::multiraft
