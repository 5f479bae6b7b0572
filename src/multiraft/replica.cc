#include "multiraft/replica.h"

#include "multiraft/leadership/lead_moves.h"
#include "multiraft/shard_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::multiraft {

// A broker may have a hundred thousand, and the allocator's next size is 768.
static_assert(sizeof(Replica) <= 640, "fields that few replicas need belong into a Lazy");

Replica::Replica(ShardParts& shard, LogId id, const raft::Options& options, const raft::Restored& restored,
                 Prng prng, StateMachine& machine)
    : state{raft::Core(options, restored, prng), machine}, shard_(shard), id_(id) {}

void Replica::restart(const raft::Restored& restored, Prng prng) {
  state.core = raft::Core(state.core.options(), restored, prng);
  state.notices.clear();
  state.notices.push_back(raft::RoleChange{raft::Role::kFollower, state.core.term(), kNoNode});
  state.snapshot_applied = Index(0);
  state.snapshot_under_way = false;
  state.damaged = false;
  state.apply_paused = false;
  state.is_snapshot_found = false;
  state.introduced = {};
}

Offset Replica::next_offset() const {
  return shard_.store->next_offset(id_);
}
LogStart Replica::log_start() const {
  return shard_.store->start(id_);
}
Offset Replica::first_offset() const {
  return shard_.store->held_start(id_).next_offset;
}
bool Replica::has_held() const {
  return shard_.store->has_held(id_);
}
Offset Replica::compacted_below() const {
  return shard_.store->compacted_below(id_);
}
std::uint64_t Replica::size_bytes() const {
  return shard_.store->size_bytes(id_);
}
void Replica::set_segment_bytes(std::size_t bytes) {
  shard_.store->set_segment_bytes(id_, bytes);
}

void Replica::set_retention(const storage::Retention& retention) {
  const bool is_lowered = storage::is_lower_limit(retention.bytes, state.retention_bytes) ||
                          storage::is_lower_limit(retention.time_ms, state.retention_ms);
  if (is_lowered && state.retention_bytes != ReplicaState::kNoRetentionYet) give_back_soon();
  state.retention_bytes = retention.bytes;
  state.retention_ms = retention.time_ms;
}

void Replica::give_back_soon() {
  shard_.store->give_back_soon(id_);
}

bool Replica::is_busy(Urgency urgency) const {
  const std::size_t bytes_max = shard_.options.uncommitted_bytes_max;
  return state.proposed_bytes > bytes_max + (urgency == Urgency::kUrgent ? bytes_max / 8 : 0);
}

bool Replica::is_disk_behind() const {
  const std::size_t waiting = shard_.loop.unflushed_bytes();
  return waiting > shard_.options.storage.wal_bytes_max && state.core.persisted() < state.core.last_index();
}

Result<Index, ProposeError> Replica::propose(std::span<const Proposal> proposals) {
  CHECK(!proposals.empty());
  if (!is_leader()) return unexpected(ProposeError::kNotLeader);
  if (is_busy(proposals.front().urgency)) return unexpected(ProposeError::kBusy);

  std::vector<Entry> entries(proposals.size());
  Offset next = next_offset();
  const Index first = state.core.last_index() + 1;
  std::size_t bytes = 0;
  for (std::size_t i = 0; i < proposals.size(); ++i) {
    const Proposal& proposal = proposals[i];
    EntryHeader& header = entries[i].header;
    header.index = first + i;
    header.term = term();
    header.base_offset = next;
    header.offset_count = proposal.offset_count;
    header.max_timestamp = proposal.max_timestamp;
    header.kind = proposal.kind;
    entries[i].payload = proposal.payload;
    next = header.next_offset();
    bytes += proposal.payload.size();
  }
  const Index last_before = state.core.last_index();
  const raft::Propose propose{.count = static_cast<std::uint32_t>(proposals.size()), .expects_more = true};
  shard_.loop.step(*this, propose, entries);
  if (state.core.last_index() == last_before)
    return unexpected(ProposeError::kNotLeader);  // handing its lead over
  shard_.sender.send_proposed_later(*this);
  state.proposed.push_back({state.core.last_index(), bytes, shard_.clock.monotonic_us()});
  state.proposed_bytes += bytes;
  return first;
}

// Damage that a reader finds ends this replica's part as well as any other.
template <class T>
Result<T, storage::Error> Replica::noticed(Result<T, storage::Error> read) {
  if (!read && read.error().code != storage::ErrorCode::kNotCached)
    shard_.repairs.cannot_read(*this, read.error());
  return read;
}

Result<std::vector<Entry>, storage::Error> Replica::read_from_offset(Offset from, std::size_t bytes_max,
                                                                     storage::Wait wait) {
  return noticed(shard_.store->read_from_offset(id_, from, state.applied, bytes_max, wait));
}

Result<storage::HeldRecords, storage::Error> Replica::read_held_records(Offset from, std::size_t bytes_max,
                                                                        storage::Wait wait) {
  return noticed(shard_.store->read_held_records(id_, from, bytes_max, wait));
}

Result<storage::HeldPiece, storage::Error> Replica::read_held(Index first, Index last, std::size_t bytes_max,
                                                              storage::Wait wait) {
  return noticed(shard_.store->read_held(id_, first, last, bytes_max, wait));
}

void Replica::load(const storage::Piece& piece, env::Task done, const std::shared_ptr<storage::Pins>& pins) {
  shard_.store->load(piece, std::move(done), pins);
}

Result<std::optional<storage::TimestampOffset>, storage::Error> Replica::find_timestamp(
    std::int64_t timestamp_ms, Offset from, storage::SearchProgress* progress) {
  return noticed(shard_.store->find_timestamp(id_, timestamp_ms, from, state.applied, progress));
}

Result<std::optional<storage::TimestampOffset>, storage::Error> Replica::find_max_timestamp(
    Offset from, storage::SearchProgress* progress) {
  return noticed(shard_.store->find_max_timestamp(id_, from, state.applied, progress));
}

void Replica::confirm_lead(Confirmed done) {
  if (!is_leader()) return done(false);
  const std::uint64_t read = ++shard_.last_read;
  reads_.emplace_back(read, std::move(done));
  if (!shard_.loop.step(*this, raft::ReadIndex{read})) confirmed_or_not(read, false);
}

void Replica::confirmed_or_not(std::uint64_t read, bool leads) {
  const auto waiting =
      std::find_if(reads_.begin(), reads_.end(), [&](const auto& r) { return r.first == read; });
  if (waiting == reads_.end()) return;
  Confirmed done = std::move(waiting->second);
  reads_.erase(waiting);
  done(leads);
}

void Replica::refuse_reads() {
  for (auto& [read, done] : std::exchange(reads_, {})) done(false);
}

void Replica::campaign() {
  shard_.loop.step(*this, raft::Campaign{});
}

Result<void, ProposeError> Replica::change_configuration(const Configuration& next) {
  if (!is_leader()) return unexpected(ProposeError::kNotLeader);
  const Index before = state.core.configuration_index();
  shard_.loop.step(*this, raft::ProposeConfiguration{next});
  if (state.core.configuration_index() == before) return unexpected(ProposeError::kBusy);
  return {};
}

bool Replica::is_in_step(NodeId member) const {
  const auto peers = state.core.peers();
  const auto peer = std::ranges::find(peers, member, &raft::PeerStatus::peer);
  return peer != peers.end() && shard_.leaders.keeps_up(*peer, Leaders::kInStepUs);
}

bool Replica::send_commits(NodeId member, Index until) {
  return is_leader() && shard_.loop.step(*this, raft::SendCommits{member, until});
}

// After a leader's snapshot the state is ahead of the log. Entries of the log up to `applied` may then be missing, or
// be those of an earlier leader.
bool Replica::follows_whole() const {
  if (state.damaged || state.apply_paused || state.core.in_doubt()) return false;
  return state.core.role() == raft::Role::kFollower && leader() != kNoNode &&
         state.applied <= state.core.commit();
}

bool Replica::transfer_leader(NodeId to) {
  return !shard_.moves->is_hindered(to) && shard_.leaders.offer(*this, to);
}

bool Replica::finds_room(DiskRoom least) {
  return shard_.rooms.finds_room(*this, least);
}

bool Replica::is_short_of_room() const {
  return shard_.rooms.is_any_short(*this);
}

storage::Expired Replica::expired_within(const ExpiryLimits& limits) const {
  return shard_.upkeep.expired_within(*this, limits);
}

Offset Replica::held_only_below() const {
  return shard_.upkeep.held_only_below(*this);
}

bool Replica::awaits_cleaning() const {
  return shard_.upkeep.awaits_cleaning(*this);
}

bool Replica::would_free_more(Offset keep_from, Offset finished_below) const {
  return shard_.upkeep.would_free_more(*this, keep_from, finished_below);
}

}  // namespace kontiki::multiraft
