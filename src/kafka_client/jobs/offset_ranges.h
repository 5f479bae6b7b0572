// Ranges of offsets in the partitions of one topic. A preview names its jobs or letters by them, so that the change takes
// no others. Arguments outlive the Task.
#pragma once

#include "kafka_client/offsets.h"

#include <cstdint>
#include <string>
#include <vector>

namespace kontiki::kafka_client {

struct OffsetRange {
  static constexpr std::int64_t kLastMax = INT64_MAX - 1;
  std::int32_t partition = 0;
  std::int64_t first = 0;
  std::int64_t last = kLastMax;
  friend auto operator<=>(const OffsetRange&, const OffsetRange&) = default;
};
using OffsetRanges = std::vector<OffsetRange>;

// Joins the range with the last one if they touch. It must not begin before that one.
void append_range(OffsetRanges& ranges, const OffsetRange& range);
// The result rises, and no two of its ranges touch.
OffsetRanges joined_ranges(OffsetRanges ranges);
// Of joined ranges, the one that has the offset, or else the next one. It is null if there is neither.
const OffsetRange* range_from(const OffsetRanges& ranges, std::int32_t partition, std::int64_t offset);
std::int64_t count_offsets(const OffsetRanges& ranges);

// The offsets from `from` to before `end` that a share group has not finished. They may include markers of transactions.
Task<OffsetRanges> unfinished_ranges(Client& client, const std::string& group,
                                     const TopicPartition& partition, std::int64_t from, std::int64_t end,
                                     const OffsetGaps& gaps);

}  // namespace kontiki::kafka_client
