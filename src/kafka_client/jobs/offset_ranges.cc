#include "kafka_client/jobs/offset_ranges.h"

#include "kafka/messages/list_unfinished.h"
#include "kafka_client/partition_requests.h"
#include "model/message_runs.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {

void append_range(OffsetRanges& ranges, const OffsetRange& range) {
  if (ranges.empty() || ranges.back().partition != range.partition || range.first - 1 > ranges.back().last)
    ranges.push_back(range);
  else
    ranges.back().last = std::max(ranges.back().last, range.last);
}

OffsetRanges joined_ranges(OffsetRanges ranges) {
  std::ranges::sort(ranges);
  OffsetRanges joined;
  for (const OffsetRange& range : ranges) append_range(joined, range);
  return joined;
}

const OffsetRange* range_from(const OffsetRanges& ranges, std::int32_t partition, std::int64_t offset) {
  const auto end_of = [](const OffsetRange& range) { return std::pair(range.partition, range.last); };
  const auto found = std::ranges::lower_bound(ranges, std::pair(partition, offset), {}, end_of);
  return found == ranges.end() ? nullptr : &*found;
}

std::int64_t count_offsets(const OffsetRanges& ranges) {
  std::int64_t count = 0;
  for (const OffsetRange& range : ranges) count += range.last - range.first + 1;
  return count;
}

Task<OffsetRanges> unfinished_ranges(Client& client, const std::string& group,
                                     const TopicPartition& partition, std::int64_t from, std::int64_t end,
                                     const OffsetGaps& gaps) {
  const std::string action = fmt::format("find the unfinished messages of the group '{}'", group);
  kafka::ListUnfinishedRequest request{.group_id = group,
                                       .topic = partition.topic,
                                       .partition = partition.partition,
                                       .from_offset = from,
                                       .first_offset = from,
                                       .knows_steps = true};
  OffsetRanges ranges;
  while (request.from_offset < end) {
    const kafka::ListUnfinishedResponse page = co_await ask_partition(client, request, action);
    for (const kafka::UnfinishedRun& run : page.runs) {
      if (run.first_offset >= end) break;
      const Offset run_end(std::min(run.last_offset + 1, end));
      for (const auto& [first, behind] : MessageRuns(gaps, Offset(run.first_offset), run_end))
        append_range(ranges, {partition.partition, first.value, behind.value - 1});
    }
    if (page.end_offset <= request.from_offset) break;
    request.from_offset = page.end_offset;
  }
  co_return ranges;
}

}  // namespace kontiki::kafka_client
