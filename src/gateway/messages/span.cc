#include "gateway/messages/span.h"

#include "cli/times.h"

#include <fmt/format.h>

#include <algorithm>

namespace kontiki::gateway {

Outcome<std::int64_t> parse_moment(std::string_view name, std::string_view text, std::int64_t now_ms) {
  if (text == "beginning") return kBeginning;
  if (text == "end") return kEnd;
  const auto time_ms = cli::parse_time(text, now_ms);
  if (time_ms) return *time_ms;
  return refuse(Code::kBadRequest,
                fmt::format("\"{}\" {}. It may also be beginning or end. In a query, write + as %2B.", name,
                            time_ms.error().message));
}

Task<Span> span_of(Call& call, std::string from) {
  const std::int64_t now_ms = call.services.loop.clock.wall_ms();
  const bool is_offset = from.find_first_not_of("0123456789") == from.npos;
  std::int64_t first_offset = 0;
  std::int64_t first_moment = kBeginning;
  if (is_offset)
    first_offset = co_await call.number("from", 0, 0, INT64_MAX);
  else
    first_moment = co_await parse_moment("from", from, now_ms);
  const std::string until = call.parameter("until").value_or("end");
  const std::int64_t last_moment = co_await parse_moment("until", until, now_ms);
  const std::int64_t number = co_await call.number("partition", -1, 0, INT32_MAX);

  const TopicRef topic = co_await call.client->current_topic(call.arguments[0]);
  if (topic->is_internal)
    co_await refuse(Code::kBadRequest, "This topic holds the brokers' own state, and no messages.");
  std::vector<TopicPartition> partitions = partitions_of(*topic);
  if (number >= 0) {
    const TopicPartition one = co_await partition_in(*topic, number);
    partitions.assign(1, one);
  }
  Span span;
  span.starts = co_await offsets_at(*call.client, partitions, first_moment);
  if (last_moment >= 0) span.times = {first_moment >= 0 ? first_moment : INT64_MIN, last_moment};
  const std::int64_t end = last_moment >= 0 ? kEnd : last_moment;
  span.ends = co_await offsets_at(*call.client, partitions, end);
  for (auto& [partition, start] : span.starts)
    start = std::min(std::max(start, first_offset), span.ends[partition]);
  co_return span;
}

}  // namespace kontiki::gateway
