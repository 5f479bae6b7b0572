// Compactor: rewrites the segments of a log without the records that newer entries have replaced
// (storage::Compaction decides which). A changed segment is copied beside the old one, and the copy takes its
// place when it is durable. The compactor first reads the entries that are not clean yet, to learn what they
// replace. Then it copies all segments, oldest first. If the keys do not fit into memory it takes another
// round, until one segment is clean; the rest is for the next time, so that other logs have their turn.
//
// The copy of a held segment is a new held file, which lacks the batches that have lost all their records. Any other
// segment keeps every entry, because a follower may still ask for it.
//
// Works in steps of 128 KiB with pauses between them, so that the shard serves others and the disk stays
// free. Owned by the Store.
#pragma once

#include "storage/rewrite/paced_scan.h"
#include "storage/rewrite/segment_writer.h"
#include "storage/store_types.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <utility>

namespace kontiki::storage {

class Compactor {
 public:
  struct Hooks {
    std::function<void(env::Task)> when_durable;   // runs the task when all that is staged by now is
    std::function<std::uint64_t()> written_bytes;  // to the write-ahead log since the start
    std::function<void(const Log&)> release_kept;  // the payloads that its segments point to no more
    std::function<std::unique_ptr<SegmentWriter>(LogId)> new_held_writer;
    std::function<void(Log&, Index first, Index last, const Segment* made)> replace_held;
  };
  Compactor(const RewriteParts& parts, Hooks hooks) : parts_(parts), hooks_(std::move(hooks)) {}

  CompactionShare share(const Log& log, const CompactionReach& reach) const;
  // Returns the last entry that can be compacted, or 0.
  static Index end_of(const Log& log, const CompactionReach& reach);
  // Returns the first segment that is not compacted, held or not. It is null if there is none.
  static const Segment* first_dirty(const Log& log);
  // `filter` tells which entries a held segment can do without. If it is null, all stay.
  void start(Log& log, const CompactionReach& reach, std::int64_t wall_ms,
             std::unique_ptr<Compaction> compaction, std::shared_ptr<const RecordFilter> filter,
             CompactionDone done);
  bool active() const { return run_ != nullptr; }
  bool works_on(LogId log_id) const { return active() && run_->log_id == log_id; }
  // Ends a compaction of this log, if one runs. The segments that it has replaced stay.
  void end_early(LogId log_id);
  void stop() { run_.reset(); }

 private:
  struct Run {
    LogId log_id;
    std::uint64_t epoch = 0;
    Index to;  // the last entry that takes part
    std::int64_t wall_ms = 0;
    std::unique_ptr<Compaction> compaction;
    std::shared_ptr<const RecordFilter> filter;
    CompactionDone done;
    PacedScan scan;
    bool is_noting = true;     // the first half of a round
    bool is_full = false;      // no more can be noted in it
    Index noted_to = {};       // up to here it is known what entries replace
    bool has_cleaned = false;  // a segment that was not clean
    // This segment is being read, as it was at the beginning.
    Segment source = {};
    bool is_source_held = false;
    bool wants_copy = false;  // it has to be copied, from its beginning
    std::unique_ptr<SegmentWriter> copy = nullptr;
  };

  Log* log_of(const Run& run) const;  // null if it is gone, or began anew
  static bool is_source(const Run& run, const Log& log, const Segment& segment);
  Segment* come_to_segment(Run& run, Log& log) const;
  bool turn_back(Run& run);
  void step();
  void rest();
  std::int64_t pause_us();  // that is due now
  void read_some(Run& run, const Log& log, const Segment& segment);
  bool take(Run& run, const Segment& segment, const Entry& entry);
  void add_to_copy(Run& run, const Entry& entry);
  void begin_copy(Run& run, const Log& log, const Segment& segment);
  void finish_copy(Run& run, const Segment& original);
  void await_state();
  void put_in_place();
  static void drop_copy(Run& run);
  HeldDone then(void (Compactor::*next)());  // an error ends the run
  void end(Result<void, Error> result);

  const RewriteParts& parts_;
  Hooks hooks_;
  std::unique_ptr<Run> run_;
  std::uint64_t burst_bytes_ = 0;    // read and written since the last pause
  std::uint64_t written_bytes_ = 0;  // by then
};

}  // namespace kontiki::storage
