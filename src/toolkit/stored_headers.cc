#include "toolkit/stored_headers.h"

#include "kafka/dead_letter.h"
#include "kafka/first_place.h"
#include "model/time_headers.h"

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::toolkit {
namespace {

std::optional<std::int64_t> time_header_in(const RecordView& job, std::string_view name) {
  const auto value = header_in(job, name);
  return value ? read_milliseconds(as_bytes(*value)) : std::nullopt;
}

bool is_first_place_in(const kafka::HeaderTexts::value_type& header, std::string_view queue) {
  const std::string_view place = header.second.value_or("");
  return header.first == kafka::kFirstPlaceHeader && place.starts_with(queue) &&
         place.substr(queue.size()).starts_with('/');
}

}  // namespace

std::optional<std::string_view> first_place_in(const RecordView& record, std::string_view queue) {
  for (const auto& header : record.headers)
    if (is_first_place_in(header, queue)) return header.second;
  return std::nullopt;
}

void set_first_place(RecordView& record, std::string_view queue, std::string_view place) {
  std::erase_if(record.headers, [&](const auto& header) { return is_first_place_in(header, queue); });
  record.headers.emplace_back(kafka::kFirstPlaceHeader, place);
}

std::optional<std::string_view> header_in(const RecordView& record, std::string_view name) {
  std::optional<std::string_view> value;
  for (const auto& header : record.headers)
    if (header.first == name) value = header.second;
  return value;
}

std::int64_t due_time_in(const RecordView& job) {
  std::int64_t due_ms = time_header_in(job, kDeliveryTimeHeader).value_or(0);
  if (const auto delay_ms = time_header_in(job, kDeliveryDelayHeader))
    due_ms = std::max(due_ms, std::min(job.timestamp_ms, kTooLargeMs) + *delay_ms);
  return due_ms;
}

void set_due_time(RecordView& job, std::int64_t due_ms, std::string& text) {
  std::erase_if(job.headers, [](const auto& header) {
    return header.first == kDeliveryTimeHeader || header.first == kDeliveryDelayHeader;
  });
  text = std::to_string(due_ms);
  if (due_ms > 0) job.headers.emplace_back(kDeliveryTimeHeader, text);
}

}  // namespace kontiki::toolkit
