#include "kafka/job_result.h"

#include "kafka/job_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace kontiki::kafka {

std::optional<ResultJob> ResultJob::parse(std::string_view text) {
  const std::size_t id_bytes = std::min(text.find(' '), text.size());
  const auto id = Uuid::parse(text.substr(0, id_bytes));
  if (!id) return std::nullopt;
  const char* at = text.data() + id_bytes;
  const char* end = text.data() + text.size();
  const auto read = [&](auto& number) {
    if (at == end || *at != ' ') return false;
    const auto parsed = std::from_chars(at + 1, end, number);
    at = parsed.ptr;
    return parsed.ec == std::errc();
  };
  ResultJob job{*id};
  const bool is_whole =
      read(job.partition) && read(job.offset) && read(job.timestamp_ms) && read(job.deliveries);
  if (!is_whole || at != end || job.partition < 0 || job.offset < 0 || job.offset == INT64_MAX)
    return std::nullopt;
  return job;
}

std::optional<ResultJob> ResultJob::of(const RecordBatchView::Record& record) {
  const auto header = last_header(record, kResultJobHeader);
  return header ? parse(as_text(header->value.value_or(Bytes()))) : std::nullopt;
}

std::string ResultJob::text() const {
  return fmt::format("{} {} {} {} {}", queue_id.text(), partition, offset, timestamp_ms, deliveries);
}

std::string result_origin(std::int32_t partition, std::int64_t offset) {
  return fmt::format("{} {}", partition, offset);
}

}  // namespace kontiki::kafka
