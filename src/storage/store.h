// Store: all durable logs of ONE shard. One write-ahead log (WAL) shared by all logs gives
// every turn of the shard one write and one fsync (group commit); committed entries move lazily to segment
// files per log. Knows nothing of raft beyond the two durable values it keeps for it (HardState, LogStart).
//
// Owned by the shard (multiraft::Shard), used only there, on that shard's executor. Formats: docs/format/.
//
// Life of an entry: append() puts it in the log's tail in memory and stages it for the WAL; flush() makes
// all that is staged durable; set_committed() allows it to move to a segment; before its WAL file is recycled
// it must have moved (or is carried forward into the newest WAL file when it is not committed). A failed
// write or fsync is fatal (Reason::kDiskFailed or kDiskFull): the process ends and nothing is acknowledged.
#pragma once

#include "base/result.h"
#include "base/uuid.h"
#include "env/clock.h"
#include "env/disk.h"
#include "env/executor.h"
#include "model/entry.h"
#include "model/ids.h"
#include "storage/held/held_types.h"
#include "storage/pins.h"
#include "storage/store_types.h"

#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace kontiki::storage {

class SegmentRepair;
class Scrubber;
struct StoreParts;

class Store {
 public:
  // Opens or creates the store in folder `dir`, recovering every log. `executor` is the shard's. Where
  // acknowledged data in the WAL is damaged, the logs that it may have touched are in doubt (salvage.h), and the
  // store has another id. Errors: kIo, kFormat.
  static Result<std::unique_ptr<Store>, Error> open(env::Disk& disk, env::Executor& executor,
                                                    env::Clock& clock, std::string dir,
                                                    const Options& options);
  ~Store();

  // Differs between stores: a log that another one held may not be here.
  const Uuid& id() const;
  // Why damaged files of the WAL were set aside, unless they were dropped since. They are kept for the case that
  // too few replicas are left elsewhere.
  const std::optional<std::string>& set_aside() const;
  void drop_set_aside();

  // The WAL notes from now on which logs each batch touched, and how far they are committed.
  void write_notes();
  // A log is committed up to here at least, by these notes.
  Index noted_commit(LogId log_id) const;
  // From now on a start notices that the WAL has lost its end (flush_mark.h).
  void mark_flushes();

  // What was found at open, sorted by log; call once.
  std::vector<RecoveredLog> take_recovered();

  // ---- staging: in memory at once, durable after the next flush
  // An empty log; must not exist. A removed one may be created again once a flush after the removal is done:
  // its files are gone then.
  void create(LogId log_id);
  void remove(LogId log_id);  // the log and its files; fine if it does not exist
  bool has(LogId log_id) const;
  // Cuts away every entry from entries.front().header.index on, then appends. Indexes follow on one by one,
  // and the first is at most last + 1. Committed entries are never cut (CHECK).
  void append(LogId log_id, std::span<const Entry> entries);
  void set_hard_state(LogId log_id, const HardState& state);
  // A snapshot was installed: the whole log is dropped and starts anew after `start`. With `keeps_held` the
  // held segments stay, which requires has_fetched() up to there.
  void reset(LogId log_id, const LogStart& start, bool keeps_held = false);

  // What is here of the log cannot be trusted: all of it is set aside (DIR/damaged/<group>) until the doubt
  // of `state`, which is open, is settled. Its log starts anew, empty. The tasks of snapshots on their way
  // never run.
  void discard(LogId log_id, const HardState& state);

  // Makes everything staged before the call durable, then runs `done` on the executor. One flush is in flight
  // at a time; calling while in_flight() is a programmer's error. With nothing staged `done` still runs
  // (soon, no fsync).
  void flush(env::Task done);
  bool in_flight() const;
  // True while anything is staged and not durable yet: also what the store flushes by itself at the moment.
  // Then an answer that depends on it must wait for a flush().
  bool has_staged() const;
  // The flush under way finds no room on the disk. It goes on by itself when there is some.
  bool waits_for_room() const;
  // The disk is nearly full: what the write-ahead log does not need is given back soon. Until it is said that
  // it is not.
  void set_nearly_full(bool is_nearly_full);

  // ---- a log
  void set_committed(LogId log_id, Index committed);
  // Batches of such a log stay in memory for a while after their move to segments.
  void set_has_consumers(LogId log_id, bool has_consumers);
  LogStart start(LogId log_id) const;
  Index last(LogId log_id) const;
  Offset next_offset(LogId log_id) const;  // log end offset, uncommitted entries included
  std::optional<Term> term_at(LogId log_id, Index index);
  // Entries from here on are in memory. Those before stand in segments: to read them may mean to wait for the
  // device.
  Index first_in_memory(LogId log_id) const;

  // Entries [first, ...] up to `last`, at most `bytes_max` of payload but at least one entry. Shares the
  // cached bytes. With Wait::kNo it gives what is in memory, and kNotCached if that is nothing.
  Result<std::vector<Entry>, Error> read(LogId log_id, Index first, Index last, std::size_t bytes_max,
                                         Wait wait = Wait::kForDevice);
  // kData entries from the one that holds `from` on (it may begin below), with index <= `last`, at most
  // `bytes_max` of payload but at least one entry if there is any. Empty when `from` is at the end. kNotFound
  // when below the start. With Wait::kNo it gives what is in memory, and kNotCached if that is nothing.
  Result<std::vector<Entry>, Error> read_from_offset(LogId log_id, Offset from, Index last,
                                                     std::size_t bytes_max, Wait wait = Wait::kForDevice);
  // Brings a piece into the page cache without waiting for it; `done` runs on the executor, whatever came of it.
  // With `pins`, they get the bytes that the read asked for, or the failure. The next read then returns the one or the
  // other, whatever the page cache has.
  void load(const Piece& piece, env::Task done, const std::shared_ptr<Pins>& pins = nullptr);
  // Both look at batches that end after offset `from`, up to index `last`; none if there is no such batch.
  // Without `progress` they wait for the device. With it they return kNotCached instead, and the caller repeats the
  // call with the same `progress`. That error has no piece if the call has only read enough for one turn.
  // The first with max_timestamp >= `timestamp_ms`.
  Result<std::optional<TimestampOffset>, Error> find_timestamp(LogId log_id, std::int64_t timestamp_ms,
                                                               Offset from, Index last,
                                                               SearchProgress* progress = nullptr);
  // The one with the largest max_timestamp (the first of equals).
  Result<std::optional<TimestampOffset>, Error> find_max_timestamp(LogId log_id, Offset from, Index last,
                                                                   SearchProgress* progress = nullptr);
  // The payload on disk and in the tail, for retention and metrics.
  std::uint64_t size_bytes(LogId log_id, Counted counted = Counted::kAll) const;

  // ---- snapshots of the log's state machine
  // Replaces the log's snapshot file with the state as of `applied`, off the turn.
  // `done` runs on the executor when the file is durable. The newest one is kept.
  void save_snapshot(LogId log_id, Index applied, const Slice& state, env::Task done);
  struct Snapshot {
    Index applied;
    Slice state;
  };
  Result<std::optional<Snapshot>, Error> load_snapshot(LogId log_id);
  // One that was found at the start may have been written by a process that died before it was durable.
  // Blocks.
  void sync_snapshot(LogId log_id);

  // ---- upkeep
  void set_segment_bytes(LogId log_id, std::size_t bytes);
  // Drops what `retention` no longer wants, never past `up_to` (the applied index of the newest durable
  // snapshot): whole old segments, and, when these are gone, committed entries that never got into one, if
  // they are half of what there is or as much as a segment. Deleted records (Retention::below) go with their
  // segment or when they have expired. Returns the (new) start of the log, which is staged; the files go
  // after the flush that makes it durable.
  LogStart retain(LogId log_id, const Retention& retention, std::int64_t wall_ms, Index up_to);
  // The last entry that retain() would drop if a snapshot covered everything.
  Index droppable(LogId log_id, const Retention& retention, std::int64_t wall_ms) const;
  // True if retain() with a larger `up_to` would drop more: time for a newer snapshot.
  bool retention_due(LogId log_id, const Retention& retention, std::int64_t wall_ms, Index up_to) const;
  // Returns what the rule would take from the front of the whole log, whatever Retention::agreed_below says.
  Expired expired(LogId log_id, const HoldRule& rule) const;
  // The first record above the log's start should be gone by now, unless the state needs it.
  bool has_overdue(LogId log_id, const Retention& retention, std::int64_t wall_ms);
  // A segment is complete when it is full, or by complete_segment(), which moves what is committed to it, and
  // blocks. That is due when there is as much behind the last complete one as a segment takes, also if it
  // stands in the WAL only; or when its records have that age. Both say how it is by the time of the call only, so
  // ask now and then.
  bool is_segment_due(LogId log_id, const SegmentAge& age);
  void complete_segment(LogId log_id);
  CompactionShare compaction_share(LogId log_id, const CompactionReach& reach) const;
  // Below this offset no segment has aborted records.
  Offset clean_below(LogId log_id) const;
  // No record below this offset is replaced by another one below it.
  Offset compacted_below(LogId log_id) const;
  // Rewrites the segments within reach in small steps beside everything else, one log at a time
  // (is_compacting()). Held segments keep the entries that `filter` leaves. In other segments only payloads change.
  // `done` says what could not be read or written, which is left as it was; it does not run if the log goes.
  // Requires that none of the log's held segments is being cleaned.
  void compact(LogId log_id, const CompactionReach& reach, std::int64_t wall_ms,
               std::unique_ptr<Compaction> compaction, CompactionDone done,
               std::shared_ptr<const RecordFilter> filter = nullptr);
  bool is_compacting() const;
  // The log's retention was lowered: what it drops in the next seconds also leaves the files that logs share.
  void give_back_soon(LogId log_id);

  // The files that logs share lose the bytes of a deleted record within this time. Without the call they never do.
  void set_erase_ms(std::int64_t ms);

  // ---- held segments: below the start, for the entries that the state machine still needs
  bool has_held(LogId log_id) const;
  LogStart held_start(LogId log_id) const;  // the place before the first entry that can be read
  // The start that would let clean_held() give room back; the present one if that is not worth a snapshot. Also has
  // entries moved to segments and these completed, so ask now and then.
  Index holdable(LogId log_id, const HoldRule& rule);
  // A needed record in memory keeps overdue ones behind it. They can be held after complete_segment().
  bool is_tail_pinned(LogId log_id, const HoldRule& rule);
  // Moves the start past the complete segments up to there, which a durable snapshot must cover. They are held.
  void hold(LogId log_id, Index up_to);
  // Removes the held segments without a needed entry. Then begins to measure, rewrite or join others beside
  // everything else, and `done` runs at the end of that step. True if a step has to wait for another one.
  bool clean_held(LogId log_id, const HoldRule& rule, HeldDone done);
  bool is_cleaning_held() const;
  bool is_cleaning_held(LogId log_id) const;
  Offset expired_below(LogId log_id,
                       const HoldRule& rule) const;  // records below stay only while they are needed
  // On a nearly full disk, holdable() soon moves the start past these commands.
  bool has_many_spent_commands(LogId log_id, std::uint64_t state_bytes) const;
  // The committed entries from `first` on that this replica has, held or not; as read() otherwise.
  Result<HeldPiece, Error> read_held(LogId log_id, Index first, Index last, std::size_t bytes_max,
                                     Wait wait = Wait::kForDevice);
  // As read_from_offset(), between held_start() and start(). It may pass a gap, and return no batch.
  Result<HeldRecords, Error> read_held_records(LogId log_id, Offset from, std::size_t bytes_max,
                                               Wait wait = Wait::kForDevice);
  // A follower prepares for a snapshot whose log starts after `until`, and whose state is durable here. Its own
  // segments are held, and add_fetched() brings the rest. Fetched files outlive a restart; an append drops them.
  void begin_fetch(LogId log_id, Index until);
  Index fetched_to(LogId log_id) const;  // the next piece follows this entry
  bool has_fetched(LogId log_id, Index until) const;
  // `done` runs once, perhaps before this returns, unless the fetch is dropped. kNotFound: the piece is out of turn.
  void add_fetched(LogId log_id, const HeldPiece& piece, bool is_last, HeldDone done,
                   bool keeps_start = false);

  // Called by the shard when it is idle and about once a second: seals the WAL's end, moves entries on.
  void upkeep();
  // For a clean stop: flushes, moves the committed entries of logs that hold many in memory to their
  // segments, and seals the WAL, all blocking. The tasks of flushes and snapshots on their way still run if
  // the executor does.
  void close();
  Stats stats() const;

  // ---- damage
  SegmentRepair& segment_repair();
  Scrubber& scrubber();

 private:
  explicit Store(std::unique_ptr<StoreParts> parts);

  const std::unique_ptr<StoreParts> parts_;
};

}  // namespace kontiki::storage
