// StateMachine: the state that a raft log builds. A deterministic function of the log: the state
// after entry n depends on entries 1..n only. Owned by the broker, called only on the replica's shard, in log
// order, without gaps, never from inside a call to Replica.
#pragma once

#include "base/slice.h"
#include "model/entry.h"
#include "raft/core.h"
#include "storage/store.h"

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace kontiki::multiraft {

// When a log is compacted. The log's start passes each segment first, so that the segment can lose whole entries.
struct CompactionRule {
  double dirty_share_min = 0.5;  // that was never compacted, of what can be
  std::int64_t lag_ms = 0;       // records that are not older are left alone
  // About when a record's turn comes at the latest, whatever the share; and when it is ready for it, however
  // little is written.
  std::int64_t lag_max_ms = std::numeric_limits<std::int64_t>::max();
  std::int64_t segment_ms = std::numeric_limits<std::int64_t>::max();
  Offset below{std::numeric_limits<std::int64_t>::max()};  // records from here on are left alone
  std::int64_t deletions_stay_ms = 0;
};

class StateMachine {
 public:
  virtual ~StateMachine() = default;
  // Names the replica in log lines.
  virtual std::string log_name() const = 0;
  // The next committed entries. Those up to a restored snapshot's index do not come again.
  virtual void apply(std::span<const Entry> entries) = 0;
  // The member's role changed; comes before the first entry applied under it, and after the last one before
  // it.
  virtual void role_changed(const raft::RoleChange& change) = 0;
  // The state as of the last entry applied, and back.
  virtual Slice snapshot() const = 0;
  // False if the bytes are damaged. Those of a newer program end this one (Reason::kDataMismatch): they are
  // sound, and who took them for damaged would set them aside.
  virtual bool restore(const Slice& snapshot) = 0;
  // What restore() would answer; changes nothing.
  virtual bool can_restore(const Slice& snapshot) const = 0;
  // The state as of the last entry applied says that records below this offset are deleted: whole segments of
  // them may go.
  virtual Offset deleted_below() const { return Offset(0); }
  // Sets which records that state still needs, and which it has finished.
  virtual void adjust(storage::Retention& /*retention*/) const {}
  // The replicas share their start, and this one's retention would take more than they have agreed on. The call comes in each
  // round of the upkeep while that is so.
  virtual void awaits_expiry() {}
  // The log was discarded, and comes anew from another replica. The result is true if the state could not judge that
  // replica's entries, and is now the state before the first entry.
  virtual bool log_discarded() { return false; }
  // None: the log's start never passes an entry that the state needs, and the log has no held segments.
  virtual std::optional<storage::Holding> holding() const { return std::nullopt; }
  // None: never. Above the log's start, payloads may only change in what the state does not depend on.
  virtual std::optional<CompactionRule> compaction_rule() const { return std::nullopt; }
  // What the log is compacted by, once it is due.
  virtual std::unique_ptr<storage::Compaction> compaction(std::int64_t /*wall_ms*/) { return nullptr; }
  // All payloads below this offset are compacted.
  virtual void log_compacted(Offset /*below*/) {}
  // Its log grows with what clients store. Others are small, and are written to also when the disk is nearly
  // full.
  virtual bool holds_messages() const { return false; }
  // No member has a sound copy of the next entry, which is a batch. The result is a payload without records that the state
  // can go on with. None if the lost records may matter to the state: then the replica applies nothing more.
  virtual std::optional<Slice> stand_in(const EntryHeader& /*lost*/) const { return std::nullopt; }
  // The log's start moved (retention, or a snapshot was installed): earlier offsets are gone. With held segments,
  // `start` is the place before the first of them.
  virtual void log_start_moved(const LogStart& start) = 0;
};

}  // namespace kontiki::multiraft
