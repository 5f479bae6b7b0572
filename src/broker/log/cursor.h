// Cursor: reads the committed batches of a partition in order, for Fetch and for every reader inside the broker. It
// never waits for the device: a read of data that only the disk has is pending. It passes the batches that compaction
// has emptied and the gaps of held segments, and stops where its isolation ends. See docs/design/paths.md.
//
// A Cursor lives as long as its PartitionLog, which is one task. A reader keeps an offset between tasks. Making a
// Cursor costs nothing.
#pragma once

#include "broker/log/partition_log.h"
#include "kafka/error.h"
#include "model/entry.h"

#include <cstddef>
#include <limits>
#include <optional>
#include <vector>

namespace kontiki::broker {

struct ReadBudget {
  std::size_t step_bytes = 0;  // about so much is read, since the shard has others to serve
  std::size_t bytes_max = std::numeric_limits<std::size_t>::max();  // of the batches that are returned
  bool whole_first = true;                                          // the first batch may exceed bytes_max
  // No other reader will follow this one, so the page cache need not keep new records for it.
  bool is_only_pass = false;
  // Workers wait for these records. Loads then begin at full speed, and grow while they follow each other.
  bool is_for_workers = false;
};

// The result of one step. With an error, or while it is pending, it has no batches.
struct Stretch {
  // OFFSET_OUT_OF_RANGE: the records were deleted. KAFKA_STORAGE_ERROR: they cannot be read, here or from the bucket.
  // NOT_LEADER_OR_FOLLOWER: this replica lacks a part of its log.
  kafka::ErrorCode error = kafka::ErrorCode::kNone;
  std::optional<ReadPlace> pending = {};
  // Whole batches. The first may begin below the cursor. Markers and aborted batches are among them: see
  // PartitionLog::has_records().
  std::vector<Entry> batches = {};
  std::size_t bytes = 0;          // of the batches
  std::size_t skipped_bytes = 0;  // the work of passing batches without records, as if so much had been read
  Offset end = kNoOffset;         // the cursor's new position; the log has no other record before it
  bool more = false;              // false: the cursor is at its end
  bool too_large = false;         // the next batch was read, and exceeds the budget

  bool was_read() const { return error == kafka::ErrorCode::kNone && !pending; }
};

class Cursor {
 public:
  // A pending read sets `wake_up`. Without one, the caller may wait with PartitionLog::await().
  Cursor(const PartitionLog& partition_log, Offset from, Isolation isolation, WakeUp* wake_up = nullptr)
      : log_(partition_log), position_(from), isolation_(isolation), wake_up_(wake_up) {}

  // Reads one step. It may return no batches although there is more, if it has only passed a gap.
  Stretch next(const ReadBudget& budget);
  // Like next(), but it passes lost offsets as a gap. This is for queues, whose workers cannot seek.
  Stretch next_sound(const ReadBudget& budget);

 private:
  void read(const ReadBudget& budget, Offset end, Stretch& stretch);
  void read_bucket(const ReadBudget& budget, Offset end, Stretch& stretch);
  Result<storage::HeldRecords, storage::Error> read_entries(std::size_t bytes, bool is_only_pass) const;
  void take(const ReadBudget& budget, Offset end, Offset read_to, Stretch& stretch);

  const PartitionLog log_;
  Offset position_;
  const Isolation isolation_;
  WakeUp* const wake_up_;
};

}  // namespace kontiki::broker
