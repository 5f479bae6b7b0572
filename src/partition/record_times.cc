#include "partition/record_times.h"

#include "model/record_headers.h"

#include <algorithm>

namespace kontiki::partition {

std::optional<std::int64_t> read_milliseconds(Bytes value) {
  constexpr std::int64_t kTooLargeMs = 100'000'000'000'000;
  const std::string_view text = as_text(value);
  const bool is_text = std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
  if (text.empty() || (!is_text && text.size() > sizeof(std::int64_t))) return std::nullopt;
  std::int64_t ms = 0;
  for (const char c : text) {
    if (is_text && (c < '0' || c > '9')) return std::nullopt;
    ms = is_text ? ms * 10 + (c - '0') : ms * 256 + static_cast<unsigned char>(c);
    if (ms >= kTooLargeMs) return std::nullopt;
  }
  return ms;
}

RecordTimes RecordTimes::of(const RecordBatchView::Record& record) {
  RecordTimes times;
  for_each_header(record, [&](const RecordHeader& header) {
    Header* known = header.name == kDeliveryTimeHeader    ? &times.delivery_time
                    : header.name == kDeliveryDelayHeader ? &times.delivery_delay
                    : header.name == kTtlHeader           ? &times.ttl
                                                          : nullptr;
    if (known == nullptr) return;
    known->ms = read_milliseconds(header.value.value_or(Bytes()));
    known->is_unreadable = !known->ms;
  });
  return times;
}

std::int64_t RecordTimes::due_ms(std::int64_t arrival_ms) const {
  return std::max(delivery_time.ms.value_or(0), delivery_delay.ms ? arrival_ms + *delivery_delay.ms : 0);
}

bool RecordTimes::has_expired(std::int64_t timestamp_ms, std::int64_t now_ms) const {
  const std::int64_t since_ms = std::max(timestamp_ms, delivery_time.ms.value_or(-1));
  return ttl.ms && since_ms >= 0 && now_ms - *ttl.ms > since_ms;
}

}  // namespace kontiki::partition
