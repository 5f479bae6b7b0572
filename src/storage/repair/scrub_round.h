// ScrubRound: one pass over all files of a store, read from the device: its identity, the write-ahead log, and of each log
// the snapshot, the indexes and the segments with their kept payloads. It reports damage, and has no pace of its own.
// Owned by the Scrubber.
#pragma once

#include "storage/file_window.h"
#include "storage/log.h"
#include "storage/segments/segments.h"
#include "storage/snapshots.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::storage {

struct StoreParts;

class ScrubRound {
 public:
  // The SegmentRepair gets the damage of segments and indexes.
  struct Damaged {
    std::function<void()> identity;
    std::function<void(std::uint64_t file, std::uint64_t at)> wal;
    std::function<void(LogId, const Error&)> snapshot;
  };
  // A round that was interrupted goes on at entry `next` of log `log_id`. Both are 0 for a new one.
  ScrubRound(StoreParts& store, Damaged reports, LogId log_id, Index next);

  enum class Progress : std::uint8_t { kGoesOn, kDone };
  // Verifies up to a few hundred KiB. After kNotCached, load() its piece. No error is damage, and each may be repeated.
  Result<Progress, Error> step();
  void load(const Piece& piece, env::Task done) { window_.load(piece, std::move(done)); }
  // The bytes since the last call. A file counts for at least a few KiB.
  std::uint64_t take_verified_bytes() { return std::exchange(verified_bytes_, 0); }
  std::uint64_t bytes_left() const;  // counted likewise; it looks at every log
  LogId log_id() const { return todo_.empty() ? LogId() : todo_.back(); }
  Index next() const { return next_; }
  bool is_at_logs() const { return stage_ > Stage::kWal && !todo_.empty(); }  // else those two say nothing

 private:
  enum class Stage : std::uint8_t { kIdentity, kWal, kSnapshot, kSegments };
  struct WalCheck {
    std::uint64_t file = 0;
    std::uint64_t end = 0;
    std::uint64_t at = 0;
  };
  struct SnapshotCheck {
    SnapshotHeader header;
    std::uint64_t at = 0;  // in its state
    std::uint32_t crc = 0;
  };
  struct SegmentCheck {
    Segment segment;          // when its turn came; entries that it gets later are for the next round
    Segments::Place place{};  // index 0: its header and its index come first
  };

  Result<void, Error> verify_some();
  Result<void, Error> verify_identity();
  Result<void, Error> verify_wal();
  Result<void, Error> verify_batches(WalCheck& check);
  Result<void, Error> verify_snapshot(const Log& log);
  Result<bool, Error> verify_state(const Log& log, const std::string& path);
  Result<void, Error> verify_segments(Log& log);
  Result<void, Error> verify_header_and_index(const Log& log);
  void next_file();
  void next_log();

  StoreParts& store_;
  const Damaged damaged_;
  FileWindow window_;
  Stage stage_ = Stage::kIdentity;
  std::uint64_t verified_bytes_ = 0;

  std::uint64_t next_wal_file_ = 0;
  std::uint64_t last_wal_file_ = 0;
  std::optional<WalCheck> wal_;

  std::vector<LogId> todo_;  // the present one is the last
  Index next_;               // of the present log
  Index until_;              // its last entry in segments when its turn came
  std::uint64_t epoch_ = 0;
  std::uint32_t snapshots_saved_ = 0;
  std::optional<SnapshotCheck> snapshot_;
  std::optional<SegmentCheck> segment_;
};

}  // namespace kontiki::storage
