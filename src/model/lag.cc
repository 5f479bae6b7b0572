#include "model/lag.h"

#include "model/time_headers.h"

namespace kontiki {

std::int64_t unread_age_ms(std::int64_t timestamp_ms, std::optional<Bytes> delivery_time,
                           std::int64_t now_ms) {
  const auto due_ms = delivery_time ? read_milliseconds(*delivery_time) : std::nullopt;
  const std::int64_t since_ms = due_ms && *due_ms <= now_ms ? std::max(timestamp_ms, *due_ms) : timestamp_ms;
  return since_ms < 0 ? 0 : std::max<std::int64_t>(now_ms - since_ms, 0);
}

}  // namespace kontiki
