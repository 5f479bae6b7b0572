// OffsetLog: a compacted log in memory, with the records of one partition of __consumer_offsets. It keeps the newest
// value of each key, and bounded amounts of replaced values and of tombstones. So a reader that is far behind skips
// values, but never the newest one. Pure. Owned by an OffsetTopic.
#pragma once

#include "base/slice.h"
#include "group/offset_records.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace kontiki::group {

class OffsetLog {
 public:
  // Beyond each bound, the oldest records of its kind go.
  static constexpr std::size_t kReplacedBytesMax = 1u << 20;
  static constexpr std::size_t kTombstoneBytesMax = 16u << 20;

  explicit OffsetLog(Offset first) : first_(first), end_(first) {}
  OffsetLog(const OffsetLog&) = delete;
  OffsetLog& operator=(const OffsetLog&) = delete;

  // A record without a value is a tombstone.
  void append(const RecordKey& key, std::optional<std::string> value, std::int64_t time_ms);
  void drop_tombstones_before(std::int64_t time_ms);

  Offset first() const { return first_; }  // of the first record that was appended
  Offset end() const { return end_; }
  bool is_empty() const { return records_.empty(); }
  std::size_t size() const { return records_.size(); }
  bool has(const RecordKey& key) const { return newest_.contains(key); }
  // A reader below this offset has missed a tombstone.
  Offset dropped_tombstones_end() const { return dropped_tombstones_end_; }

  struct Batches {
    std::vector<Slice> batches;
    std::size_t bytes = 0;
    Offset next;        // where the next read begins
    bool more = false;  // the next record did not fit
  };
  // The records from an offset on, in at most `bytes_max`. With `whole_first`, the first record comes whatever its size.
  Batches read(Offset from, std::size_t bytes_max, bool whole_first, std::int32_t leader_epoch) const;

  struct Found {
    Offset offset;
    std::int64_t time_ms = 0;
  };
  // Both walk over the records.
  std::optional<Found> first_since(std::int64_t time_ms) const;
  std::optional<Found> latest_by_time() const;

 private:
  struct Record {
    std::shared_ptr<const std::string> group;  // the records of a group share its name, which may be long
    std::string topic;
    std::int32_t partition = 0;
    std::optional<std::string> value;
    std::int64_t time_ms = 0;

    RecordKey key() const { return {*group, topic, partition}; }
    std::size_t bytes() const;  // about what it takes in memory
  };
  struct Replaced {
    Offset offset;
    Offset by;
  };

  std::shared_ptr<const std::string> shared_name(std::string_view group) const;
  void replace(Offset old, Offset by);
  void drop_oldest_replaced();
  bool drop_oldest_tombstone();

  const Offset first_;
  Offset end_;
  Offset dropped_tombstones_end_ = Offset(0);
  // Invariant: the record before end_ stays, so that every reader below the end gets a record.
  std::map<Offset, Record> records_;

  std::map<RecordKey, Offset> newest_;  // Invariant: each key points into the record at its offset.
  std::deque<Replaced> replaced_;       // the records that are not in newest_, by Replaced::by
  std::set<Offset> tombstones_;         // those in newest_
  std::size_t replaced_bytes_ = 0;
  std::size_t tombstone_bytes_ = 0;
};

}  // namespace kontiki::group
