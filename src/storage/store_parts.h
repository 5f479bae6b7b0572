// StoreParts: the table of logs and the parts of a Store: Wal (writing), Segments (files of committed entries),
// WalCheckpointer (from the one to the other), Snapshots, Compactor. Only the files of Store include this.
// Owned by the Store, used on its shard only.
#pragma once

#include "env/clock.h"
#include "storage/discarded.h"
#include "storage/file_cache.h"
#include "storage/log.h"
#include "storage/recovery.h"
#include "storage/rewrite/compactor.h"
#include "storage/rewrite/held_cleaner.h"
#include "storage/rewrite/segment_writer.h"
#include "storage/segments/segments.h"
#include "storage/snapshots.h"
#include "storage/store_types.h"
#include "storage/wal/eraser.h"
#include "storage/wal/kept_files.h"
#include "storage/wal/wal.h"
#include "storage/wal/wal_checkpointer.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace kontiki::storage {

inline std::string discarded_in(const std::string& dir) {
  return dir + "/discarded";
}

struct StoreParts {
  // Once, before anything else.
  Result<void, Error> recover();
  WalCheckpointer::Hooks checkpointer_hooks();
  Compactor::Hooks compactor_hooks();
  HeldCleaner::Hooks cleaner_hooks();
  Eraser::Hooks eraser_hooks();
  void load(const Piece& piece, env::Task done);

  struct Collect {  // the entries of a read, up to its limits
    Index last;
    std::size_t bytes_max = 0;
    Wait wait = Wait::kForDevice;
    std::vector<Entry> entries{};
    std::size_t bytes = 0;
    bool is_full(const EntryHeader& header, std::size_t payload_bytes) const;  // for this entry
    bool add(Entry entry);                                                     // false if it is
    // The next entry is damaged or only on the device, and the read has others to return.
    bool ends_before(const Result<void, Error>& read) const;
  };
  Log& find(LogId log_id) const;
  std::string damaged_folder_of(LogId log_id) const {
    return dir + "/damaged/" + std::to_string(log_id.value);
  }
  Result<void, Error> recover_log(LogId id, ReplayedLog& from, bool folder);
  void remove_folder(const std::string& path);  // of a log that is not here any more
  void drop_aside(const std::string& aside);    // what was set aside there has been replaced
  void drop_damaged(LogId log_id);
  void remove_stale_damaged();
  void restart_log(Log& log, const LogStart& start);
  void stage_state(Log& log, RecordType type = RecordType::kState);
  void after_flush(env::Task cleanup) { cleanups.push_back(std::move(cleanup)); }
  void flush_soon();
  void start_flush();
  void flush_done();
  void run_cleanups(std::vector<env::Task> tasks);
  std::uint64_t tail_bytes() const;
  std::uint64_t memory_of(const Tail& tail) const {
    return tail.bytes() + tail.size() * options.entry_memory_bytes;
  }
  bool holds_too_much() const;
  bool has_room_to_move() const;
  bool is_wal_wasteful() const;
  // The files that the write-ahead log has now are emptied and removed soon.
  void empty_wal() { wal_emptied_below = wal.staging_file() + 1; }
  bool is_emptying_wal() const { return wal.files().begin()->first < wal_emptied_below; }
  void count_dropped_from_wal(std::uint64_t bytes);
  void move_if_due();
  void shrink_kept_files(std::int64_t until_us);  // one after the other
  void lengthen_wal();                            // piece by piece, with pauses

  // store_notes.cc
  void note_commit_soon(Log& log);
  void add_commit_notes(BatchBuilder& batch);
  // store_read.cc
  void note_cold_read(Log& log);
  Result<bool, Error> read_segments(Log& log, Index first, Collect& out);  // false: full before their end
  // The data entries among which a lookup by timestamp chooses.
  struct Span {
    Offset from;  // below the end of the first
    Index last;
    Wait wait = Wait::kForDevice;
    bool has(const EntryHeader& header) const {
      return header.kind == EntryKind::kData && header.next_offset() > from && header.index <= last;
    }
  };
  // Both note the entries that they pass in `progress`, which may be null.
  Result<std::optional<TimestampOffset>, Error> first_in_segment(Log& log, Segment& segment,
                                                                 std::int64_t timestamp_ms, Span span,
                                                                 SearchProgress* progress);
  Result<std::int64_t, Error> max_timestamp_in(Log& log, Segment& segment, Span span,
                                               SearchProgress* progress);
  // store_retain.cc
  Index droppable(const Log& log, const Retention& retention, std::int64_t wall_ms, Index up_to) const;
  Index droppable_as_counted(const Log& log, const Retention& retention, std::int64_t wall_ms,
                             Index up_to) const;
  // As droppable(), but a shared start is not passed.
  Index droppable_now(const Log& log, const Retention& retention, std::int64_t wall_ms, Index up_to) const;
  // As expired_below(), but only for held segments. It also passes the first records of a file, if these were measured.
  Offset expired_in_held(const Log& log, const HoldRule& rule) const;
  Offset expired_below(const Log& log, const Retention& retention, std::int64_t wall_ms) const;
  std::size_t segment_bytes_of(const Log& log) const {
    return log.segment_bytes != 0 ? log.segment_bytes : options.segment_bytes;
  }
  bool hurries(const Log& log) const { return clock.monotonic_us() / 1000 < log.hurries_until_ms; }
  void let_rest(Log& log) const;
  void seal_durable(Log& log);  // the open segment, unless entries are on their way into it
  void move_start(Log& log, const LogStart& start);
  // store_age.cc
  // Returns -1 if the segment has no timestamp, or while its first record is on the way from the device.
  std::int64_t first_timestamp(Log& log, Segment& segment);
  // An expired record is overdue after this time. It is negative if none ever is.
  std::int64_t overdue_after_ms(const Retention& retention) const;
  bool is_overdue(Log& log, Segment& segment, const Retention& retention, std::int64_t wall_ms);
  bool is_tail_overdue(const Log& log, const Retention& retention, std::int64_t wall_ms) const;
  void limit_segment_span(Log& log, const Retention& retention, std::int64_t wall_ms);
  // Returns the end of the last segment that has to be held for its overdue records, or the log's start.
  Index overdue_end(Log& log, const HoldRule& rule);
  // store_hold.cc
  Index wasteful_end(Log& log, const HoldRule& rule, Index up_to);
  void find_overdue(Log& log, const Retention& unneeded, const Holding& holding, HeldOutlook& outlook);
  void await_agreement(Log& log, const HoldRule& rule, HeldOutlook& outlook) const;
  void prepare_holding(Log& log, const HoldRule& rule);
  void hold(Log& log, Index up_to);
  std::unique_ptr<SegmentWriter> new_held_writer(LogId log_id);
  // `made` is durable, and takes the place of the held segments within these entries. Null: nothing does.
  void replace_held(Log& log, Index first, Index last, const Segment* made);
  void held_changed(Log& log, std::vector<Segment> gone);
  // store_held_fetch.cc
  void drop_fetched(Log& log, Index after);

  env::Disk& disk;
  env::Executor& executor;
  env::Clock& clock;
  const std::string dir;
  const Options options;
  const Uuid store_id;

  LogTable logs{};
  Wal wal{disk, executor, dir + "/wal", store_id, options};
  FileCache files{disk, options.open_files_max};
  Discarded discarded{disk, discarded_in(dir)};
  KeptFiles kept{disk, files, discarded, dir + "/wal", logs};
  Segments segments{disk, files, kept, discarded, dir + "/groups", options};
  Snapshots snapshots{disk, executor, dir + "/groups", logs};
  WalCheckpointer checkpointer{executor, logs, wal, segments, kept, options, checkpointer_hooks()};
  Eraser eraser{disk, clock, dir + "/erase", wal, kept, eraser_hooks()};
  const RewriteParts rewriting{
      disk, executor, clock, options, logs, segments, std::bind_front(&StoreParts::load, this)};
  Compactor compactor{rewriting, compactor_hooks()};
  HeldCleaner cleaner{rewriting, cleaner_hooks()};
  // Both work on all other parts. recover() makes them.
  std::shared_ptr<SegmentRepair> segment_repair{};
  std::shared_ptr<Scrubber> scrubber{};
  std::vector<RecoveredLog> recovered{};
  std::optional<std::string> set_aside_reason{};
  std::vector<LogId> notes_due{};  // until the next flush or seal

  // One flush is on its way at a time: the caller's, the checkpointer's, or both in one.
  bool io = false;
  bool flush_wanted = false;          // by the checkpointer
  env::Task waiting{};                // of a flush() that came while the checkpointer's own was on its way
  env::Task flushing{};               // of the flush on its way
  std::vector<env::Task> cleanups{};  // to run when what is staged is durable
  std::vector<env::Task> flushing_cleanups{};
  bool is_nearly_full = false;  // the disk
  bool may_come_back = false;   // a folder was removed, and its name since then not for good
  env::TimerId lengthening = env::TimerId::kNone;  // for the next piece
  bool closed = false;                             // no file is emptied any more
  std::uint64_t lives = 0;                         // logs created since the start; see Log::epoch
  std::uint64_t last_held_number = 0;
  std::uint64_t wal_emptied_below = 0;  // see empty_wal()
  std::uint64_t dropped_from_wal = 0;   // bytes of deleted entries, since then
  // The backlog at which the oldest file is emptied. It does not grow while the disk is nearly full.
  std::uint64_t wal_bytes_max = options.wal_bytes_max;
  std::shared_ptr<bool> alive = std::make_shared<bool>(true);
};

}  // namespace kontiki::storage
