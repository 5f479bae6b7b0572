// An ordered subscription keeps the order of a key only within a partition. The intake refuses misplaced keys, but the
// topic may have older events. So its index compares the keys with the partitioners, and the finding split_keys tells of a
// misfit.
#pragma once

#include "base/slice.h"
#include "model/ids.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

namespace kontiki::broker {

class PartitionHost;
class ShardContext;

// The partitioners that fit the keys of one partition. It is a value, and a part of an index's reading.
class KeyFit {
 public:
  // Returns true if the number has changed, and a key was seen before.
  bool set_partitions(std::size_t partitions);
  // Returns false if no partitioner fits this key and the earlier ones. Then the earlier keys are forgotten.
  bool add(Bytes key, std::int32_t partition);

 private:
  static constexpr unsigned kAllFit = 7;

  // No key is checked while this is 0.
  std::size_t partitions_ = 0;
  // It has a bit for each kafka::Partitioner. Invariant: it is not 0.
  unsigned fitting_ = kAllFit;
  bool has_keys_ = false;
};

// Keeps each finding for an hour, also if the lead moves. Queues owns it, and uses it on its shard only.
class SplitKeys {
 public:
  enum class Cause : std::uint8_t { kPartitioners, kAddedPartitions };

  explicit SplitKeys(ShardContext& shard) : shard_(shard) {}
  void note(const PartitionHost& host, const std::string& group, Cause cause);
  // Ends a finding that is old, or whose subscription is not ordered any more.
  void upkeep(const PartitionHost& host);
  void forget(LogId partition);

 private:
  struct Split {
    std::string group;
    std::int64_t until_us = 0;
  };
  bool is_checked(const PartitionHost& host, const std::string& group) const;

  ShardContext& shard_;
  // The shard's replicas bound them.
  std::map<LogId, Split> splits_;
};

}  // namespace kontiki::broker
