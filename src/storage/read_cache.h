// ReadCache: batches that have moved from the tails to segments, and stay in memory for consumers that are a few
// seconds behind. A read of them needs no disk, no copy and no checksum. It also keeps a few batches that are
// read part by part, however old they are. Owned by Segments, used on its shard.
#pragma once

#include "base/queue.h"
#include "storage/log.h"
#include "storage/store_types.h"

#include <cstdint>
#include <deque>
#include <span>
#include <unordered_map>
#include <utility>

namespace kontiki::storage {

class ReadCache {
 public:
  explicit ReadCache(const Options& options) : options_(options) {}

  // The entries of the log's tail up to `to` are about to leave it.
  void add(const Log& log, Index to);
  // The log's segments no longer hold the same entries.
  void forget(LogId log_id);
  // Called about once a second.
  void drop_old();

  // The data entries of the segments, from the one that holds `from` to their end. None unless all are here.
  std::span<const Entry> from_offset(LogId log_id, Offset from) const;
  // A reader has begun in the middle of this batch of a segment. Each take of a share group gets the next few records, and
  // would read and check the whole batch again. It stays until the next drop_old().
  void add_begun(LogId log_id, const Entry& batch);
  const Entry* begun(LogId log_id, Offset from) const;  // the one that holds `from` behind its start, or null

  std::uint64_t bytes() const { return bytes_; }  // with Options::entry_memory_bytes for each entry

 private:
  struct Added {
    LogId log_id;
    Index to;
    std::uint64_t upkeep = 0;
  };
  void drop_to(LogId log_id, Index to);
  void drop_oldest();
  std::uint64_t bytes_of(const Entry& entry) const {
    return entry.payload.size() + options_.entry_memory_bytes;
  }

  const Options& options_;
  // Invariant: a queue is not empty, and lacks no data entry between its first one and the log's tail.
  std::unordered_map<LogId, Queue<Entry>> logs_;
  std::deque<Added> added_;  // oldest first
  std::uint64_t bytes_ = 0;  // Bound: Options::read_cache_bytes
  std::uint64_t upkeeps_ = 0;
  // Oldest first. Bounded by kBegunMax, and by an eighth of Options::read_cache_bytes beside bytes_.
  std::deque<std::pair<LogId, Entry>> begun_;
};

}  // namespace kontiki::storage
