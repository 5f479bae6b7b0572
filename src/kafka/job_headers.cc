#include "kafka/job_headers.h"

#include <algorithm>
#include <charconv>

namespace kontiki::kafka {

std::optional<RecordHeader> last_header(const RecordBatchView::Record& record, std::string_view name) {
  std::optional<RecordHeader> last;
  for_each_header(record, [&](const RecordHeader& header) {
    if (header.name == name) last = header;
  });
  return last;
}

std::int64_t count_in_header(const RecordBatchView::Record& record, std::string_view name) {
  constexpr std::int64_t kCountMax = 1'000'000'000;
  const auto header = last_header(record, name);
  if (!header || !header->value) return 0;
  const std::string_view text = as_text(*header->value);
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), count);
  return error == std::errc{} && end == text.data() + text.size()
             ? std::clamp<std::int64_t>(count, 0, kCountMax)
             : 0;
}

bool is_for_group(const RecordBatchView::Record& record, std::string_view group) {
  const auto header = last_header(record, kRedriveGroupHeader);
  return !header || !header->value || as_text(*header->value) == group;
}

}  // namespace kontiki::kafka
