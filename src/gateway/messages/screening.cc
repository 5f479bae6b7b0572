#include "gateway/messages/screening.h"

#include <fmt/format.h>

namespace kontiki::gateway {

bool surely_fits(const metadata::TopicSettings& topic, std::size_t record_bytes) {
  constexpr std::size_t kFrameBytesMax = 200;  // of a batch and one record
  return record_bytes + kFrameBytesMax <= static_cast<std::size_t>(topic.max_message_bytes);
}

std::optional<std::string> objection_to_size(const metadata::TopicSettings& topic, const NewRecord& record) {
  const auto bytes_max = static_cast<std::size_t>(topic.max_message_bytes);
  if (surely_fits(topic, record.size()) || batch_from({&record, 1}).size() <= bytes_max) return std::nullopt;
  return fmt::format("exceeds max.message.bytes of the topic, which is {}", bytes_max);
}

std::optional<std::string> objection_to_fields(const metadata::TopicSettings& topic, bool has_key,
                                               std::int64_t timestamp_ms, std::int64_t now_ms) {
  if (topic.is_compacted && !has_key) return "needs a key, because the topic is compacted";
  if (topic.log_append_time) return std::nullopt;
  if (timestamp_ms - now_ms > topic.message_timestamp_after_max_ms)
    return fmt::format(
        "has a timestamp too far in the future: message.timestamp.after.max.ms of the topic is {}",
        topic.message_timestamp_after_max_ms);
  if (now_ms - timestamp_ms > topic.message_timestamp_before_max_ms)
    return fmt::format(
        "has a timestamp too far in the past: message.timestamp.before.max.ms of the topic is {}",
        topic.message_timestamp_before_max_ms);
  return std::nullopt;
}

}  // namespace kontiki::gateway
