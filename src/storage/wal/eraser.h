// Eraser: frees the files that all logs share of deleted records. These are the write-ahead log, its spare file and the
// kept files. Owned by the Store, and used on its shard. Design: docs/design/storage.md.
//
// A round covers all deletions before its beginning, which is half of the allowed time after the first of them:
//   1. No file is written over any more, so each next file of the write-ahead log is a new one.
//   2. The older files go. A busy shard empties them anyway. Any other is made to, after three quarters of the time.
//   3. The older kept files lose all but their live payloads.
//
// Two empty folders carry its state over a restart (docs/format/wal.md).
#pragma once

#include "env/clock.h"
#include "env/disk.h"
#include "storage/wal/kept_files.h"
#include "storage/wal/wal.h"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace kontiki::storage {

class Eraser {
 public:
  struct Hooks {
    std::function<void(std::uint64_t file)> empty_wal_below;
    // Tells the kept files exactly which entries are left, and then runs the task.
    std::function<void(env::Task)> release_kept;
  };
  Eraser(env::Disk& disk, env::Clock& clock, std::string dir, Wal& wal, KeptFiles& kept, Hooks hooks)
      : disk_(disk), clock_(clock), dir_(std::move(dir)), wal_(wal), kept_(kept), hooks_(std::move(hooks)) {}

  // Reads the marks once, and writes nothing. A store with logs but no marks is of an older release.
  void start(bool has_logs);
  // The kept files below this number have lost all bytes that their lists do not name.
  std::uint64_t kept_erased_below() const { return kept_erased_below_; }

  void set_time(std::int64_t ms) { time_ms_ = ms; }
  // Comes before the deletion is staged.
  void note_deletion();
  // Runs once a second.
  void upkeep();
  bool is_erasing() const { return round_.has_value(); }

 private:
  enum class Step : std::uint8_t { kEmptyingWal, kReleasing, kErasingKept };
  struct Round {
    std::int64_t since_ms = 0;
    // The files below this number may have deleted records.
    std::uint64_t below = 0;
    Step step = Step::kEmptyingWal;
  };

  std::int64_t steady_ms() const { return clock_.monotonic_us() / 1000; }
  void go_on(Round& round);
  void save_marks();
  // Returns false if the disk has no room for the new name.
  bool replace_mark(std::string& mark, std::string name);

  env::Disk& disk_;
  env::Clock& clock_;
  const std::string dir_;
  Wal& wal_;
  KeptFiles& kept_;
  Hooks hooks_;

  std::optional<std::int64_t> time_ms_;
  // This is the steady time of the first deletion that no round covers.
  std::optional<std::int64_t> waiting_since_ms_;
  // Invariant: a round's deletions are older than the waiting ones.
  std::optional<Round> round_;
  std::uint64_t kept_erased_below_ = 0;
  // These are the names on the disk. An empty one is missing.
  std::string since_mark_;
  std::string kept_mark_;
  bool are_marks_saved_ = false;
};

}  // namespace kontiki::storage
