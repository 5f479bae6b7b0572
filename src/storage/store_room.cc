// Store: bounds the write-ahead log when memory or the disk is short.
#include "storage/store_parts.h"

#include <algorithm>
#include <utility>

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kWalBytesPerLog = 256;
constexpr std::uint64_t kDroppedBytesMin = 1u << 20;
constexpr std::uint64_t kSegmentFilesBytes = 8u << 10;  // of a log with a few entries
constexpr std::int64_t kHurryMs = 45'000;  // every log has had its upkeep and its snapshot by then

}  // namespace

std::uint64_t StoreParts::tail_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [id, log] : logs) bytes += log->tail.bytes();
  return bytes;
}

// The checkpointer empties one file for each half file of appends. It falls behind when entries are larger than files, and
// after a start with a smaller bound. Tails that cannot move do not count: the checkpointer would copy them for ever.
bool StoreParts::holds_too_much() const {
  const std::uint64_t bound = options.wal_bytes_max + options.wal_bytes_max / 16;
  if (wal.backlog() <= bound) return false;
  std::uint64_t movable = 0;
  for (const auto& [id, log] : logs) {
    if (log->damage || log->cleaning || log->tail.empty() || log->tail.first() > log->committed) continue;
    movable += memory_of(log->tail);
    for (Index i = log->committed + 1; i <= log->tail.last(); ++i)
      movable -= log->tail.at(i).entry.payload.size() + options.entry_memory_bytes;
  }
  return movable > bound;
}

// What is moved at the end stands in the log as well until the next start has looked at it, which needs room,
// too. Other shards do the same now.
bool StoreParts::has_room_to_move() const {
  const auto space = disk.space(dir);
  return !space || space->usable_bytes / 4 > tail_bytes();
}

void Store::set_nearly_full(bool is_nearly_full) {
  if (std::exchange(parts_->is_nearly_full, is_nearly_full) == is_nearly_full) return;
  const Options& options = parts_->options;
  const std::uint64_t present = std::max<std::uint64_t>(parts_->wal.backlog(), 2 * options.wal_file_bytes);
  parts_->wal_bytes_max = options.wal_bytes_max;
  if (is_nearly_full) parts_->wal_bytes_max = std::min(parts_->wal_bytes_max, present);
  if (is_nearly_full) parts_->kept.hurry_all();
  parts_->wal.set_gives_back(is_nearly_full || parts_->is_emptying_wal());
}

void Store::give_back_soon(LogId log_id) {
  Log& log = parts_->find(log_id);
  log.hurries_until_ms = parts_->clock.monotonic_us() / 1000 + kHurryMs;
  log.rested = log.committed;
  log.resting = log.committed;
}

// An emptied log costs files for the entries of all other logs, so it has to give back more than these take.
void StoreParts::count_dropped_from_wal(std::uint64_t bytes) {
  dropped_from_wal += bytes;
  if (dropped_from_wal < std::max(kDroppedBytesMin, kSegmentFilesBytes * logs.size())) return;
  dropped_from_wal = 0;
  empty_wal();
}

void StoreParts::move_if_due() {
  const bool is_emptying = is_emptying_wal();
  wal.set_gives_back(is_nearly_full || is_emptying);
  kept.set_gives_back(is_nearly_full || is_emptying);
  if (is_emptying) return checkpointer.start_if_due(0, 0);
  checkpointer.start_if_due(wal_bytes_max, options.wal_file_bytes / 2);
}

// Its files stay until the log is as long as it may be, whatever was deleted since. That gives back little
// while most of them is in use: what is in memory, and a record of each log.
bool StoreParts::is_wal_wasteful() const {
  const std::uint64_t used = tail_bytes() + kWalBytesPerLog * logs.size();
  return wal.bytes() > used + used / 4 + options.wal_file_bytes / 2;
}

}  // namespace kontiki::storage
