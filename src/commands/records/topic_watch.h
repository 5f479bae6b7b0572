// TopicWatch: notices that a topic was deleted and created again. librdkafka 2.0 knows no topic ids, so it would read the
// new topic from its position in the old one. Owned by one command; it asks through the command's Session.
#pragma once

#include "commands/terminal/shared.h"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::commands {

class TopicWatch {
 public:
  enum class Seen : std::uint8_t { kNoAnswer, kSame, kDeleted };

  // Learns the topic's id, so make it before the first position is taken.
  TopicWatch(Session& session, std::string topic);

  // The next look() is due after a second, or sooner if the caller waits for it.
  bool is_due(bool is_awaited = false) const;
  // Whether the next look() continues an earlier question. Its answer says nothing about later reads.
  bool is_asking() const { return asking_.has_value(); }

  // Both fail if the topic has another id. look() waits a few milliseconds at most; look_now() asks anew.
  Outcome<Seen> look();
  Outcome<Seen> look_now(std::int64_t patience_us);

  // The reader has no position any more, so the next id is as good as the old one.
  void forget() { id_.reset(); }

 private:
  Outcome<Seen> await_answer(std::int64_t patience_us);

  Session& session_;
  const std::string topic_;
  std::optional<Uuid> id_;
  std::optional<coro::Task<kafka_client::TopicRef>> asking_;
  std::chrono::steady_clock::time_point looked_at_;
};

}  // namespace kontiki::commands
