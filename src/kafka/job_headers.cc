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

std::int64_t own_tries_of(const RecordBatchView::Record& record) {
  const auto header = last_header(record, kTriesHeader);
  return header && header->value ? own_limit_in(as_text(*header->value)).value_or(0) : 0;
}

Priority priority_of(const RecordBatchView::Record& record) {
  const auto header = last_header(record, kPriorityHeader);
  return priority_in_header(header ? header->value.transform(as_text) : std::nullopt);
}

std::optional<std::string> mistake_in_priority(const RecordBatchView::Record& record) {
  bool is_wrong = false;
  for_each_header(record, [&is_wrong](const RecordHeader& header) {
    is_wrong |= header.name == kPriorityHeader && !(header.value && parse_priority(as_text(*header.value)));
  });
  if (!is_wrong) return std::nullopt;
  return std::string("the header ").append(kPriorityHeader).append(" must be ").append(kPriorityForms);
}

bool is_for_group(const RecordBatchView::Record& record, std::string_view group) {
  const auto header = last_header(record, kRedriveGroupHeader);
  return !header || !header->value || as_text(*header->value) == group;
}

}  // namespace kontiki::kafka
