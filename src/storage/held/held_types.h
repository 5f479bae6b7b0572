// The values of a Store's calls about held segments: segments below a log's start that stay because the state machine
// still needs some of their entries. Design: docs/design/storage.md.
#pragma once

#include "base/slice.h"
#include "model/entry.h"
#include "model/ids.h"
#include "storage/store_types.h"

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

namespace kontiki::storage {

// The entries from `first` to `last`. Their records have the offsets [from, to).
struct EntrySpan {
  Index first;
  Index last;
  Offset from{0};
  Offset to{0};
  bool has_expired = false;  // retention takes its records unless the state needs them
};

// A held file begins with this entry if the one behind `prev` is not needed. So the file keeps its first offset.
inline Entry placeholder_behind(const LogStart& prev) {
  return {{.index = prev.index + 1,
           .term = prev.term,
           .base_offset = prev.next_offset,
           .kind = EntryKind::kCommand},
          {}};
}
// No command of a partition is empty.
inline bool is_placeholder(const Entry& entry) {
  return entry.header.kind == EntryKind::kCommand && entry.payload.empty();
}

// Tells which entries must stay, by the applied state at the time of each call. Any committed state will do, because
// every later leader has applied it. The Store uses a RecordFilter only while its log exists.
class RecordFilter {
 public:
  struct Needed {
    // 0 if nothing stays. It falls by one or more with each record or command that need not stay any more.
    std::uint64_t count = 0;
    bool is_whole = false;  // every record stays
  };
  struct Left {
    std::optional<Slice> payload = {};             // none: the entry goes
    std::vector<std::uint32_t> record_bytes = {};  // of each record that stays, or of the command
    bool may_be_aborted = false;
    // The batch has no message. It stays only at either end of a file, which so keeps its range of offsets.
    bool is_filler = false;

    // The file has the offsets [from, to).
    bool stays(const EntryHeader& header, Offset from, Offset to) const {
      return payload && (!is_filler || header.base_offset == from || header.next_offset() == to);
    }
  };
  virtual ~RecordFilter() = default;
  virtual Needed needed_in(const EntrySpan& span) const = 0;
  virtual Left sift(const Entry& entry, bool has_expired) const = 0;
  // The replicas share their start, so no copy of a file may begin at a later offset.
  virtual bool keeps_start() const { return false; }
  // Some commands that stay have a user's values. Those become overdue as records do, once they need not stay.
  virtual bool keeps_values() const { return false; }
  virtual bool has_values(const Entry& /*command*/) const { return false; }
};

// The state machine's part of a HoldRule.
struct Holding {
  std::shared_ptr<const RecordFilter> filter;
  bool takes_more = false;          // false: the segments that are held already are only cleaned
  bool keeps_unfinished = false;    // the filter keeps them, so Retention::finished_ms counts for all records
  bool wants_aborted_gone = false;  // segments are rewritten for that alone
  // A segment may be held and rewritten because it has an overdue record beside others that stay.
  bool erases_overdue = false;
  // A file that stays only for its waiting jobs is rewritten for the finished ones about once a day.
  bool erases_daily = false;
};

// The part of a HoldRule for a compacted log.
struct HeldCompaction {
  // The segments within this reach are held.
  CompactionReach reach;
  std::int64_t deletions_stay_ms = 0;
};

struct HoldRule {
  Holding holding;
  Retention retention = {};
  std::int64_t wall_ms = 0;
  Index applied = {};  // the filter knows nothing of later entries
  // Every follower that keeps up has the entries up to here.
  Index replicated{std::numeric_limits<std::uint64_t>::max()};
  std::uint64_t state_bytes = 0;  // of the snapshot that a move of the start costs
  std::optional<HeldCompaction> compaction = {};
};

// The records that a replica's retention would take.
struct Expired {
  // No record below this offset has to stay.
  Offset start{0};
  // The held records below this offset stay only while the state needs them. It may be far above `start`.
  Offset held_below{0};
};

// All entries that a replica has in (after, reached], by rising index. The others are not needed.
struct HeldPiece {
  Index after;
  Index reached;
  std::vector<Entry> entries = {};
};

// Batches of held segments. The log has no other record from the offset of the read up to `end`.
struct HeldRecords {
  std::vector<Entry> entries = {};
  Offset end{0};
};

using HeldDone = std::move_only_function<void(Result<void, Error>)>;

}  // namespace kontiki::storage
