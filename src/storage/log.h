// Log: the state that a Store keeps in memory for one log. Owned by the Store's table; plain data
// with the arithmetic of a log on it, no I/O. A quiet log costs a few hundred bytes.
#pragma once

#include "base/lazy.h"
#include "storage/held/held_list.h"
#include "storage/segments/segment_format.h"
#include "storage/store_types.h"
#include "storage/tail.h"
#include "storage/wal/wal_format.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

namespace kontiki::storage {

struct SegmentDamage;

// One segment file. The entries (prev.index, last] stand in it.
struct Segment {
  LogStart prev;                    // the entry before the first
  Index last;                       // == prev.index only during its first write
  Offset next_offset{0};            // after `last`
  std::uint64_t bytes = 0;          // file length, with the holes that stand for kept payloads
  std::uint64_t command_bytes = 0;  // of those; after a start, rounded up as its index has it
  std::int64_t max_timestamp = -1;
  // This is the time of its first record that has one. After a start it is negative until that record has been read.
  std::int64_t first_timestamp = -1;
  std::uint8_t first_timestamp_loads = 0;
  bool sealed = false;                  // takes no more entries; its index has a footer
  std::uint64_t index_entries = 0;      // block entries in the index file
  std::uint64_t bytes_since_index = 0;  // written after the last of them
  std::uint64_t summaries = 0;          // summary entries after them, once sealed
  std::uint32_t version = kSegmentVersion;
  // Since when nothing is left of what its records replace, by the wall clock; 0: something may be. Of a
  // compacted one, kDirty if not all that its records replace was looked for.
  std::int64_t compacted_ms = 0;
  static constexpr std::int64_t kDirty = -1;
  // A held segment is compacted only if its time is positive. So this value stands there for the 0 of other segments.
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
  std::uint64_t number =
      0;  // in the name of a held segment that was written as such; 0: its first index names it

  std::uint32_t rewrites = 0;                       // of the file under its name, since the start
  std::shared_ptr<SegmentDamage> damage = nullptr;  // null: none is known. The SegmentRepair keeps it.

  bool is_same_file(const Segment& other) const {
    return first() == other.first() && number == other.number && rewrites == other.rewrites;
  }
  std::uint64_t size_bytes(Counted counted) const {
    return bytes - (counted == Counted::kAll ? 0 : command_bytes);
  }
  bool is_compacted() const { return version == kCompactedVersion; }
  bool is_clean() const { return has_gaps() ? compacted_ms > 0 : is_compacted() && compacted_ms != kDirty; }
  // Requires is_clean().
  std::int64_t clean_since_ms() const { return compacted_ms > 0 ? compacted_ms : kNever; }
  bool has_gaps() const { return version == kHeldVersion; }
  // Requires that it has no timestamp. The offsets of a segment with gaps may rise between two commands.
  bool has_undated_records() const {
    return next_offset > prev.next_offset && !(has_gaps() && command_bytes + kSegmentHeaderBytes >= bytes);
  }
  bool may_have_aborts() const {
    return next_offset > prev.next_offset && (compacted_ms == kDirty || !(is_compacted() || has_gaps()));
  }
  Index first() const { return prev.index + 1; }
  HeldFile file() const { return {first(), last, number}; }
};

// What the last reading of a held segment has found.
struct HeldMeasure {
  std::optional<std::uint64_t> live_bytes = {};  // none: it was not read since the start
  bool is_wasteful = false;
  bool had_expired = false;
  bool has_expired_records = false;
  std::uint64_t needed = 0;      // the filter's count at that time
  std::uint64_t needed_min = 0;  // below this count it may be wasteful
  // By the steady clock.
  std::optional<std::int64_t> outdated_since_ms = {};
  std::int64_t paused_until_ms = std::numeric_limits<std::int64_t>::min();
  std::int64_t aborts_stay_until_ms = std::numeric_limits<std::int64_t>::min();
  // At this time the file had no record that retention wanted gone.
  std::optional<std::int64_t> erased_ms = {};
  // The file begins with expired records, which end at this offset. The newest of them has this time.
  Offset expired_to{0};
  std::int64_t expired_newest_ms = -1;
};

// What the last whole compaction has found in the held segments. The times are of the wall clock.
struct LastCompaction {
  Index to;
  std::int64_t at_ms = 0;
  std::optional<std::int64_t> deletions_since_ms = {};
};

class SegmentWriter;

// The segments outside of the raft log: docs/design/storage.md.
struct Held {
  // Invariant: they rise without overlap. Each ends at or before the log's start, or else it begins behind it and
  // was fetched ahead of a snapshot.
  std::vector<Segment> segments;
  std::map<Index, HeldMeasure> measures;    // by the first index
  Index fetched_to;                         // the segments hold all that is needed up to here
  std::shared_ptr<SegmentWriter> fetching;  // the file that fetched entries go into; null: none
  Index fetching_to;                        // with that file
  std::optional<LastCompaction> last_compaction;
};

struct IndexRange {
  Index first;
  Index last;
};

// Where the last read from a segment ended, for the next one to go on there without a look into the index.
struct ReadHint {
  Index segment;  // first index of the segment, 0 = no hint
  Index next;
  Offset offset{0};
  std::uint64_t position = 0;
};

// The timestamps that one segment may have. Retention can then take the segment whole, and in time.
struct SegmentSpan {
  // A negative span is no limit.
  std::int64_t ms = -1;
  // Records up to this time have expired already, so they need no segments of their own.
  std::int64_t expired_until_ms = 0;
  // Later timestamps are wrong, and count as this one.
  std::int64_t latest_ms = 0;

  bool ends_before(std::int64_t first_timestamp, std::int64_t timestamp) const {
    return ms >= 0 && first_timestamp >= 0 && timestamp > expired_until_ms &&
           std::min(timestamp, latest_ms) - first_timestamp > ms;
  }
};

struct Log {
  LogId id;
  HardState hard;
  LogStart start;
  SegmentsEnd durable;  // what the newest staged state says is in segments and synced
  Index committed;
  Index noted;                    // as committed in the WAL; after a start it may be above `committed`
  std::vector<TermSpan> terms;    // of the entries after `start`
  std::vector<Segment> segments;  // oldest first; only the last one is not sealed
  Lazy<Held> held;
  Tail tail;                      // Invariant: begins right after the segments' last entry
  std::size_t segment_bytes = 0;  // 0 = the store's default
  SegmentSpan segment_span;
  std::uint64_t state_file = 0;  // WAL file of its newest state
  // WAL file in which the log began anew when it was discarded last; 0: it was not since the start.
  std::uint64_t begun_in = 0;
  // Number of resets, below; above, of its creation by this process: the same id can be removed and created
  // again. An asynchronous step that began in another epoch is void.
  std::uint64_t epoch = 0;
  bool has_consumers = false;  // it may have, so its batches pass through the ReadCache
  bool is_note_due = false;
  // A segment was completed since the start, so the next one has to wait.
  bool paces_segments = false;
  bool folder = false;    // it has (or had) a folder on disk
  bool cleaning = false;  // old segments wait for a reset to become durable; no new ones until then
  std::optional<std::string>
      damage;  // of segments whose terms or members are unknown; they are not listed above
  // Since when there have been records behind this offset, where the last complete segment ended.
  Offset incomplete_from = kNoOffset;
  std::int64_t incomplete_since_ms = 0;
  std::uint32_t snapshots_saved = 0;  // since the start
  std::uint64_t snapshot_bytes = 0;   // of its file; 0: it has none
  ReadHint hint;
  std::uint64_t read_at = 0;  // WAL file that was being written when a segment was last read
  // Retention takes entries of the tail up to `rested` only. The next such bound is `resting`: what had been
  // committed at that time, by the steady clock.
  Index rested;
  Index resting;
  std::optional<std::int64_t> resting_since_ms;
  std::int64_t hurries_until_ms = std::numeric_limits<std::int64_t>::min();  // see Store::give_back_soon()

  LogStart segments_end() const;  // last entry in segments, or the start
  Index last() const { return tail.empty() ? segments_end().index : tail.last(); }
  Offset next_offset() const {
    return tail.empty() ? segments_end().next_offset : tail.back().header.next_offset();
  }
  std::uint64_t tail_bytes(Counted counted) const {
    return tail.bytes() - (counted == Counted::kAll ? 0 : tail.command_bytes());
  }
  // Returns the first entry of the tail that has a timestamp, or null.
  const EntryHeader* first_dated_in_tail() const;
  std::optional<Term> term_at(Index index) const;
  void push_term(Term term, Index index);
  void cut_terms(Index from);                       // forgets the terms of `from` and after
  void drop_terms(Index to);                        // forgets the terms up to `to`
  std::uint64_t size_bytes(Counted counted) const;  // of its segments and its tail
  // The entries whose payloads may stand in kept WAL files, now or later; rising.
  std::vector<IndexRange> kept_ranges() const;
  // The start stays where it is meanwhile, since the fetched entries follow it.
  bool is_fetching() const {
    return held->fetching != nullptr || (!held->segments.empty() && held->segments.back().last > start.index);
  }
  std::span<Segment> held_below_start();
  std::vector<std::reference_wrapper<Segment>> readable_segments();  // those, and then the log's own
  Segment* segment_from(Index index);        // of these, the first that ends there or later; or null
  Segment* find_held(const HeldFile& file);  // null if it is gone
  // Takes these out of the list. `goes` sees each held segment once, in order.
  std::vector<Segment> take_held(const std::function<bool(const Segment&)>& goes);
  // Before recovery has read the files.
  void expect_held(const std::vector<HeldFile>& files);
  bool is_open() const { return !segments.empty() && !segments.back().sealed; }
  Offset complete_to() const;  // where the last complete segment ends, or the log begins
  LogState state() const;
};

using LogTable = std::unordered_map<LogId, std::unique_ptr<Log>>;

}  // namespace kontiki::storage
