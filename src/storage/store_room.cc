// Store: bounds the write-ahead log when memory or the disk is short.
#include "storage/store_parts.h"

namespace kontiki::storage {
namespace {

constexpr std::uint64_t kWalBytesPerLog = 256;

}  // namespace

std::uint64_t StoreParts::tail_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [id, log] : logs) bytes += log->tail.bytes();
  return bytes;
}

// The mover empties one file for each half file of appends. It falls behind when entries are larger than files, and
// after a start with a smaller bound. Tails that cannot move do not count: the mover would copy them for ever.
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
  parts_->is_nearly_full = is_nearly_full;
  parts_->wal.set_gives_back(is_nearly_full);
}

// Its files stay until the log is as long as it may be, whatever was deleted since. That gives back little
// while most of them is in use: what is in memory, and a record of each log.
bool StoreParts::is_wal_wasteful() const {
  const std::uint64_t used = tail_bytes() + kWalBytesPerLog * logs.size();
  return wal.bytes() > used + used / 4 + options.wal_file_bytes / 2;
}

}  // namespace kontiki::storage
