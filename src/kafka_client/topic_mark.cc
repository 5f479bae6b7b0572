#include "kafka_client/topic_mark.h"

#include <fmt/format.h>

#include <span>

namespace kontiki::kafka_client {

std::int64_t mark_of(const Uuid& topic_id) {
  return static_cast<std::int64_t>(fnv1a(std::as_bytes(std::span(topic_id.bytes))) >> 16);
}

Task<> require_mark(Client& client, const std::string& topic, std::int64_t mark, const char* pointer) {
  const TopicRef known = co_await client.topic(topic);
  if (mark_of(known->topic_id) == mark) co_return;
  client.forget_topics();  // the client may remember the earlier topic
  const TopicRef current = co_await client.topic(topic);
  if (mark_of(current->topic_id) != mark)
    co_await refuse(
        Code::kConflict,
        fmt::format("{} is not of the topic '{}' as it is now; that may have been deleted and created again.",
                    pointer, topic));
}

}  // namespace kontiki::kafka_client
