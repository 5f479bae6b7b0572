// WalCheckpointer: empties the oldest WAL file so that it can be removed. The committed entries of each log with a
// record in it go to segments and are synced. If half of the file is large payloads, these stay in it and
// only their place goes to the segment (kept_files.h). Then the log's state, which says how far, and its
// uncommitted entries are written again to the newest WAL file. When that is flushed, the old file goes.
//
// Works in steps of a few MiB, each a task of its own, with the syncs off the shard; the logs go on
// meanwhile. For each byte that is appended the checkpointer may move two, so that flushes do not share the disk
// with a whole file at once. Owned by the Store.
#pragma once

#include "env/executor.h"
#include "storage/log.h"
#include "storage/segments/segments.h"
#include "storage/wal/kept_files.h"
#include "storage/wal/wal.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace kontiki::storage {

class WalCheckpointer {
 public:
  struct Hooks {
    std::function<void(Log&)> stage_state;
    std::function<void()> flush;  // what was staged, now or after the flush that is on its way
  };
  WalCheckpointer(env::Executor& executor, LogTable& logs, Wal& wal, Segments& segments, KeptFiles& kept,
                  const Options& options, Hooks hooks)
      : executor_(executor),
        logs_(logs),
        wal_(wal),
        segments_(segments),
        kept_(kept),
        alone_bytes_min_(options.kept_alone_bytes_min()),
        hooks_(std::move(hooks)) {}

  // Begins to empty the oldest file if the WAL has outgrown `bytes_max` and enough was appended since the
  // last time. Goes on with one that waits until more is appended.
  void start_if_due(std::uint64_t bytes_max, std::uint64_t fresh_bytes_min);
  // Called about once a second: goes on also when nothing is appended, or when there was no room.
  // `is_urgent`: the tails take too much memory, so the checkpointer does not wait for appends until the next call.
  void go_on_idle(bool is_urgent);
  bool is_due(std::uint64_t bytes_max, std::uint64_t fresh_bytes_min) const {
    return wal_.backlog() > bytes_max && (fresh_bytes_ >= fresh_bytes_min || is_urgent_) && !is_full_;
  }
  bool active() const { return file_ != 0; }
  // A flush is durable: if it was the one that released the file, that goes.
  void flushed();
  // The same as start and all steps, blocking; for when nothing may wait. Flushes.
  void empty_oldest_now();
  // Moves all committed entries of logs with at least `bytes_min` of them, blocking, one log after the
  // other while `may_go_on`. Their states are staged.
  void move_all_now(std::size_t bytes_min, const std::function<bool()>& may_go_on);
  // Moves what is committed of the log to segments, a few MiB at most, and completes the last one if that
  // was all. Blocks; its state is staged.
  void complete_segment(Log& log);
  // The folder is gone: what was written there need not be synced.
  void forget(const std::string& folder);
  // Bytes of new entries, as opposed to those said again.
  void count_fresh(std::size_t bytes);

 private:
  struct Moved {  // a log whose entries were written and wait for the sync
    LogId log_id;
    std::uint64_t epoch;
    SegmentsEnd end;
  };
  void begin();
  bool keep_if_worth(const WalFile& file);  // false: no room for its list
  void sync_list();
  void list_synced();
  void post_step();
  void step();
  bool write_some(std::size_t bytes_max);  // true when every log of the file was written
  bool write_log(Log& log, std::size_t& budget);
  void carry(Log& log, bool all);
  void sync();
  void sync_now();
  void synced();
  void record();
  void release();

  env::Executor& executor_;
  LogTable& logs_;
  Wal& wal_;
  Segments& segments_;
  KeptFiles& kept_;
  const std::size_t alone_bytes_min_;
  Hooks hooks_;

  std::uint64_t file_ = 0;           // being emptied; 0 = none
  std::vector<LogId> todo_;          // logs of the file, last first
  std::shared_ptr<env::File> list_;  // of the file, if it is kept, until the list is durable
  std::vector<Moved> moved_;
  Unsynced unsynced_;
  std::size_t syncs_left_ = 0;
  bool released_ = false;  // the next flush lets the file go
  std::uint64_t run_ = 0;  // numbers the runs and steps: a callback of an older one is void
  std::uint64_t fresh_bytes_ = 0;
  std::int64_t credit_ = 0;  // bytes that may be moved now; below 0: the last step took more
  bool is_urgent_ = false;
  bool waiting_ = false;  // for credit
  bool is_full_ = false;  // the disk is: the next second comes
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace kontiki::storage
