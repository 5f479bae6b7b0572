// TimeLookup: finds a committed record of a partition by its timestamp. Like a Cursor, it never waits for the device.
// It is a plain value that remembers how far it has come, so its owner keeps it while the lookup is pending.
#pragma once

#include "broker/log/found_record.h"
#include "broker/log/partition_log.h"
#include "kafka/error.h"

#include <cstdint>
#include <optional>

namespace kontiki::broker {

class TimeLookup {
 public:
  // The first record with at least this timestamp.
  static TimeLookup since(std::int64_t time_ms) { return {Wanted::kSince, time_ms}; }
  // The first record with the largest timestamp.
  static TimeLookup newest_record() { return {Wanted::kNewestRecord, kNewest}; }

  struct Step {
    kafka::ErrorCode error = kafka::ErrorCode::kNone;  // as of a Stretch
    std::optional<ReadPlace> pending = {};             // call next() again after the wake-up
    std::optional<FoundRecord> found = {};             // none: the log has no such record
  };
  // Requires that all earlier steps were pending. A pending step sets `wake_up`. Without one, nothing is loaded until
  // the caller waits with PartitionLog::await().
  Step next(const PartitionLog& partition_log, WakeUp* wake_up = nullptr);

 private:
  enum class Wanted : std::uint8_t { kSince, kNewestRecord };
  static constexpr std::int64_t kNewest = -1;

  TimeLookup(Wanted wanted, std::int64_t time_ms) : wanted_(wanted), time_ms_(time_ms) {}
  ReadPlace place() const;
  Step search(const PartitionLog& partition_log);
  // None if the search goes on in the local log.
  std::optional<Step> search_bucket(const PartitionLog& partition_log);
  bool look_into(ShardContext& shard, const storage::TimestampOffset& batch);

  Wanted wanted_;
  std::int64_t time_ms_;
  Offset from_{0};
  storage::SearchProgress progress_ = {};  // of the store's search from there
  std::optional<FoundRecord> best_ = {};   // below from_
};

}  // namespace kontiki::broker
