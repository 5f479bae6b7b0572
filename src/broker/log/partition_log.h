// PartitionLog: a view of the committed records of one replica. A Cursor reads them by offset, and a TimeLookup by
// time. See docs/design/paths.md.
//
// PartitionHost::partition_log() makes the view. It is valid on the partition's shard until the current task ends.
#pragma once

#include "base/lazy.h"
#include "broker/log/gaps.h"
#include "broker/log/loads.h"
#include "broker/log/read_place.h"
#include "broker/log/wake_up.h"
#include "env/executor.h"
#include "kafka/error.h"
#include "model/record_batch.h"
#include "multiraft/replica.h"
#include "partition/partition.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::broker {

class ShardContext;
class BucketReader;

// Kafka's isolation levels. Neither shows a record that raft has not committed.
enum class Isolation : std::uint8_t {
  kReadUncommitted,  // up to the high watermark
  kReadCommitted,    // up to the first open transaction
};
inline Isolation isolation_of(bool reads_committed) {
  return reads_committed ? Isolation::kReadCommitted : Isolation::kReadUncommitted;
}

// All readers of a partition share these. Few partitions have any.
struct ReadNotes {
  Loads loads;
  Gaps gaps;
};

class PartitionLog {
 public:
  // `replica` is null before the host has one, and after it is gone.
  PartitionLog(ShardContext& shard, const TopicPartition& name, multiraft::Replica* replica,
               const partition::Partition& partition, Lazy<ReadNotes>& notes)
      : shard_(shard), name_(name), replica_(replica), partition_(partition), notes_(notes) {}

  // The first offset that can be read.
  Offset start() const;
  // The first offset that this replica can read without the bucket.
  Offset local_start() const;
  // Behind the last offset that can be read.
  Offset end(Isolation isolation) const {
    return isolation == Isolation::kReadCommitted ? last_stable_offset() : partition_.high_watermark();
  }
  // False for a transaction's marker. With kReadCommitted, also for a batch of an aborted transaction.
  bool has_records(const RecordBatchView& batch, Isolation isolation) const {
    return isolation == Isolation::kReadCommitted ? partition_.has_committed_records(batch)
                                                  : !batch.is_control();
  }

  // An entry is lost if no member has a sound copy. Bytes that a device refuses are not lost: it may give them again.
  bool is_lost(Index entry) const;
  Offset behind_lost(Offset from) const;               // the first offset from there on that is not lost
  std::int64_t lost_in(Offset from, Offset to) const;  // of the offsets [from, to)

  struct FoundEntry {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;  // as of a Stretch
    std::optional<ReadPlace> pending = {};             // call again after the wake-up
    std::optional<Entry> entry = {};                   // none: this replica has dropped it
  };
  // An applied entry of any kind, also from a held segment. Like a Cursor, it never waits for the device.
  FoundEntry entry_at(Index index, WakeUp* wake_up = nullptr) const;

  // Runs the task once, in a later turn, when the pending read should be repeated. It also runs if the partition is
  // gone by then. This is for readers that the task itself owns; others have a WakeUp.
  void await(const ReadPlace& place, env::Task task) const;

  // The replica has a new role, and may get another log.
  void role_changed() const;
  // Gives back memory that is not in use.
  void upkeep() const;

 private:
  friend class Cursor;
  friend class TimeLookup;

  Offset last_stable_offset() const;
  // Offsets below this one are read from the bucket. It is 0 unless the partition is tiered.
  Offset bucket_end() const;
  // None while the partition does not know its objects.
  std::optional<BucketReader> bucket() const;
  std::vector<storage::LostEntries> lost() const;
  // The replica has all entries that the partition has applied.
  bool is_readable() const {
    return replica_ != nullptr && (replica_->is_leader() || replica_->follows_whole());
  }
  bool is_loading(const ReadPlace& place) const {
    const ReadNotes* notes = notes_.find();
    return notes != nullptr && notes->loads.is_loading(place);
  }
  void was_read(const ReadPlace& place) const {
    if (ReadNotes* notes = notes_.find()) notes->loads.was_read(place);
  }
  // Does nothing if the WakeUp is null or set.
  void wake_later(const ReadPlace& place, WakeUp* wake_up) const;
  // Logs a failed read, and returns the error for clients.
  kafka::ErrorCode report(const storage::Error& error, Offset offset) const;

  ShardContext& shard_;
  const TopicPartition& name_;
  multiraft::Replica* replica_;
  const partition::Partition& partition_;
  Lazy<ReadNotes>& notes_;
};

}  // namespace kontiki::broker
