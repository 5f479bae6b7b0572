// Replica: this node's member of one raft log: the core, its log in the shard's store, and the state machine that it
// feeds. Owned by its Shard; used only there. The broker holds a Replica* from Shard::create_replica until
// Shard::remove_replica.
#pragma once

#include "base/result.h"
#include "model/entry.h"
#include "multiraft/disk_room.h"
#include "multiraft/expiry_limits.h"
#include "multiraft/replica_state.h"
#include "multiraft/state_machine.h"
#include "raft/core.h"
#include "storage/segments/segment_damage.h"
#include "storage/store.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::multiraft {

struct ShardParts;

// An urgent proposal may pass the bound on uncommitted bytes by an eighth, so producers cannot keep it waiting.
enum class Urgency : std::uint8_t { kNormal, kUrgent };

// An entry to be appended; index, term and base offset are given by the replica.
struct Proposal {
  EntryKind kind = EntryKind::kData;
  Slice payload;  // kData: the stamped batch, with base offset == next_offset() at the proposal
  std::uint32_t offset_count = 0;   // kData: records in the batch
  std::int64_t max_timestamp = -1;  // kData: of the batch, ms
  Urgency urgency = Urgency::kNormal;
};

enum class ProposeError : std::uint8_t {
  kNotLeader,
  kBusy,  // more is uncommitted than limits allow: try again when entries have been applied
};

// How this node came to be a member, for one that was added after the log was created: see
// raft::Options::member_since. An empty member starts in `term`, so that entries of leaders that did not know
// of its removal are refused; whatever its node was a member of before, it has forgotten.
struct Membership {
  std::uint64_t since = 0;  // epoch of the configurations that mean it
  Term term;
};

class Replica {
 public:
  Replica(ShardParts& shard, LogId id, const raft::Options& options, const raft::Restored& restored,
          Prng prng, StateMachine& machine);

  LogId id() const { return id_; }
  const raft::Core& core() const { return state.core; }
  bool is_leader() const { return state.core.role() == raft::Role::kLeader && !state.damaged; }
  Term term() const { return state.core.term(); }
  NodeId leader() const { return state.core.leader(); }
  Index applied() const { return state.applied; }
  // Log end offset, uncommitted entries included: the base offset of the next kData proposal.
  Offset next_offset() const;
  LogStart log_start() const;
  // The first offset that can be read. Below log_start() it is that of a held segment.
  Offset first_offset() const;
  bool has_held() const;
  Offset compacted_below() const;

  // Appends all proposals, in order, as consecutive entries, or none. The value is the entry index of the
  // first; the proposal is committed when an entry with this index AND the term at the time of the call is
  // applied.
  Result<Index, ProposeError> propose(std::span<const Proposal> proposals);
  // Whether propose() would say kBusy to a leader.
  bool is_busy(Urgency urgency = Urgency::kNormal) const;
  // Whether more of what was proposed on this shard waits for the disk than its log may hold, this replica's
  // entries among it. The followers commit them without this node, so what is uncommitted does not tell.
  // propose() takes more all the same: who proposes much has to ask.
  bool is_disk_behind() const;

  // Whether the disks of a majority have at least this room, this one's among them. If only this one lacks it,
  // another replica is asked to lead. propose() takes messages all the same.
  bool finds_room(DiskRoom least = DiskRoom::kEnough);
  // Whether the disk of a voter is nearly full.
  bool is_short_of_room() const;
  // Whether retention or compaction would take more if the state machine needed only the records from `keep_from`
  // on, and had finished those below `finished_below`.
  bool would_free_more(Offset keep_from, Offset finished_below) const;
  // Returns what this replica's retention would take within the limits of a majority.
  storage::Expired expired_within(const ExpiryLimits& limits) const;
  // The records below leave the disk once the machine does not need them. 0 if the log has no held segments.
  Offset held_only_below() const;
  // The disk is down to its reserve, and this log's commands are about to be freed. Commands that can wait should,
  // until the machine is told that the log's start has moved.
  bool awaits_cleaning() const;
  // The entries of which no member has a sound copy, rising. Valid until the current task ends.
  std::span<const storage::LostEntries> lost_entries() const;

  // Reads committed, applied data: batches from the one holding `from` on, at most `bytes_max` of payload but
  // at least one batch if there is one below the applied index. Wait::kNo: see storage::Store.
  Result<std::vector<Entry>, storage::Error> read_from_offset(Offset from, std::size_t bytes_max,
                                                              storage::Wait wait = storage::Wait::kForDevice);
  // The same below log_start(); and committed entries by index, wherever they stand. See storage::Store.
  Result<storage::HeldRecords, storage::Error> read_held_records(
      Offset from, std::size_t bytes_max, storage::Wait wait = storage::Wait::kForDevice);
  Result<storage::HeldPiece, storage::Error> read_held(Index first, Index last, std::size_t bytes_max,
                                                       storage::Wait wait = storage::Wait::kForDevice);
  // Brings what a read did not find in memory there; `done` runs on the shard's executor. See storage::Store.
  void load(const storage::Piece& piece, env::Task done,
            const std::shared_ptr<storage::Pins>& pins = nullptr);
  // Among the batches that end after offset `from`: see storage::Store.
  Result<std::optional<storage::TimestampOffset>, storage::Error> find_timestamp(
      std::int64_t timestamp_ms, Offset from, storage::SearchProgress* progress = nullptr);
  Result<std::optional<storage::TimestampOffset>, storage::Error> find_max_timestamp(
      Offset from, storage::SearchProgress* progress = nullptr);
  std::uint64_t size_bytes() const;  // of its log, with the commands

  // For reads that must not be stale. done(true): a majority has confirmed since the call that this node
  // leads, and all that was committed at the call is applied. done(false): it does not lead, has not opened
  // its term yet, or too many wait. Runs once, perhaps before this returns; nothing may be proposed in it.
  using Confirmed = std::move_only_function<void(bool)>;
  void confirm_lead(Confirmed done);

  // Changes the members (on the leader): by joint consensus if the voters change. The value says only that it
  // is proposed: it stands when core().is_settled() with it. kBusy: a change is under way, the term is not
  // open yet, nothing would change, or the epoch is older than the current one's.
  Result<void, ProposeError> change_configuration(const Configuration& next);

  // As leader: the member is there, and as good as up to date.
  bool is_in_step(NodeId member) const;
  // As leader: see raft::SendCommits. False if this node does not lead, or does not know the member.
  bool send_commits(NodeId member, Index until);
  // This follower has a leader, applies its commits, and holds all applied entries in its log.
  bool follows_whole() const;
  // Asks the leader (this node) to hand its lead to `to`; best effort. False if this node does not lead, or
  // if `to` is seconds behind: nothing can be written while it catches up. False also if a link of `to` is cut or slow.
  bool transfer_leader(NodeId to);
  // Starts an election now instead of after a timeout; for the preferred leader of a new log.
  void campaign();
  void set_segment_bytes(std::size_t bytes);
  void set_retention(const storage::Retention& retention);
  // A setting of the machine's own retention was lowered; see storage::Store.
  void give_back_soon();
  storage::Retention retention() const {
    return {.bytes = std::max<std::int64_t>(state.retention_bytes, -1), .time_ms = state.retention_ms};
  }

  // ---- for the parts of the shard
  // The log begins anew. The machine keeps the entries that it has applied.
  void restart(const raft::Restored& restored, Prng prng);
  void confirmed_or_not(std::uint64_t read, bool leads);
  void refuse_reads();
  ReplicaState state;

 private:
  template <class T>
  Result<T, storage::Error> noticed(Result<T, storage::Error> read);

  ShardParts& shard_;
  const LogId id_;
  // Calls of confirm_lead() that wait, by rising number. raft::Options::pending_reads_max bounds them.
  std::vector<std::pair<std::uint64_t, Confirmed>> reads_;
};

}  // namespace kontiki::multiraft
