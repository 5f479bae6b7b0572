// Expiry: which records may have expired by retention.ms. Behind the earliest offset, a record may be missing only
// if it has expired and is a finished job. Part of Watch.
#pragma once

#include "sim/check/offset_ledger.h"

#include <algorithm>
#include <cstdint>
#include <map>

namespace kontiki::sim {

class Expiry {
 public:
  // The records of this topic expire whether or not its groups have finished them. Those of other topics never do.
  void follow(const Uuid& topic, std::int64_t retention_ms) { retention_ms_[topic] = retention_ms; }
  // A snapshot carries gaps to other replicas. So the clock that was ever furthest ahead counts for all.
  void clock_shows(std::int64_t wall_ms, std::int64_t true_ms) {
    ahead_ms_ = std::max(ahead_ms_, wall_ms - true_ms);
    true_ms_ = true_ms;
  }

  std::int64_t ahead_ms() const { return ahead_ms_; }

  // Returns true if every batch that the ledger knows in this range has expired.
  bool covers(const PartitionKey& key, Offset from, Offset to, const OffsetLedger& ledger) const;

 private:
  bool has_expired(const Uuid& topic, std::int64_t timestamp_ms) const {
    return timestamp_ms + retention_ms_.at(topic) <= true_ms_ + ahead_ms_;
  }

  std::map<Uuid, std::int64_t> retention_ms_;
  std::int64_t true_ms_ = 0;
  std::int64_t ahead_ms_ = 0;
};

}  // namespace kontiki::sim
