// FoundRecord: the record that a lookup by time chooses within the batch that the store has found.
#pragma once

#include "broker/shard/allowance.h"
#include "model/ids.h"
#include "multiraft/replica.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace kontiki::broker {

struct FoundRecord {
  Offset offset;
  std::int64_t timestamp = -1;
  Offset batch = kNoOffset;  // the first offset of its batch that the log still has; a TimeLookup sets it
};

// How much work a lookup may be.
struct Effort {
  std::size_t bytes_max;  // of one batch, decompressed
  Allowance& allowance;   // of the shard
  std::int64_t now_us;
};

// A consumer that is answered with a whole batch starts a little early, and misses nothing.
FoundRecord whole_batch(const storage::TimestampOffset& found, Offset from);
// The first record from `from` on with at least this timestamp.
std::optional<FoundRecord> first_record_since(const storage::TimestampOffset& found, std::int64_t timestamp,
                                              Offset from, const Effort& effort);
// The first record from `from` on with the largest timestamp.
std::optional<FoundRecord> newest_record(const storage::TimestampOffset& found, Offset from,
                                         const Effort& effort);

}  // namespace kontiki::broker
