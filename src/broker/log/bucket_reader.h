// BucketReader: reads the records of a tiered partition from its objects, for a Cursor and a TimeLookup. It never waits for
// the bucket. Like a PartitionLog, it lives for one task.
#pragma once

#include "broker/log/downloads.h"
#include "model/entry.h"
#include "partition/tier.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace kontiki::broker {

class BucketReader {
 public:
  enum class Stop : std::uint8_t { kPending, kFailed };
  struct Batches {
    // They have no index and no term.
    std::vector<Entry> entries;
    // The log has no other record before this offset.
    Offset end;
  };

  // It reads only below `end`, where the local log takes over.
  BucketReader(Downloads& downloads, LogId log_id, const partition::Tier& tier, Offset end)
      : downloads_(downloads), log_id_(log_id), tier_(tier), end_(end) {}

  // Returns about so many bytes, from the batch that has `from` on, and reads ahead. Requires from < end.
  Result<Batches, Stop> read(Offset from, std::size_t bytes);
  // Returns the first batch from `from` on whose largest timestamp is at least `time_ms`. With `wants_newest`, it also
  // passes the batches that are surely older than a later one. It raises `from` over all that it has passed.
  Result<std::optional<Entry>, Stop> find(Offset& from, std::int64_t time_ms, bool wants_newest);
  // The largest timestamp of the row with this number, or -1. If the object may hide times, its records are read once.
  Result<std::int64_t, Stop> newest_of(std::size_t row);

 private:
  using Content = std::shared_ptr<const Downloads::Content>;

  Offset end_of(std::size_t row) const { return std::min(tier_.end_of(row), end_); }
  Result<std::size_t, Stop> row_at(Offset offset);
  Result<Content, Stop> need(std::size_t row, const ObjectPiece* piece, Offset from);
  void read_ahead(std::size_t row, Offset from);
  Result<std::optional<Entry>, Stop> find_in(std::size_t row, Offset& from, std::int64_t time_ms,
                                             bool wants_newest);

  Downloads& downloads_;
  const LogId log_id_;
  const partition::Tier& tier_;
  const Offset end_;
};

}  // namespace kontiki::broker
