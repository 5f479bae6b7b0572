// Receipt: names one delivery of a job. A worker hands it in with its verdict, at any broker. A value.
#pragma once

#include "base/uuid.h"
#include "kafka_client/client.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kontiki::kafka_client {

// A queue NAME is {NAME, NAME}. Any other share group of any topic can be worked on in the same way.
struct QueueName {
  std::string topic = {};
  std::string group = {};
  friend auto operator<=>(const QueueName&, const QueueName&) = default;
};

struct Receipt {
  // The take's id as a member of the share group. It has marks of the group and of the topic's id, and then
  // perhaps the worker's name.
  std::string member = {};
  std::int32_t partition = -1;
  std::int64_t offset = -1;
  std::int16_t deliveries = 0;  // this one included
  // The take has used a share session. Then the member has no marks, and the receipt has no text.
  bool is_of_session = false;

  // At most 160 letters, digits, '-', '~' and '.'.
  std::string text() const;
  void append_to(std::string& text) const;
  static std::optional<Receipt> parse(std::string_view text);
  friend auto operator<=>(const Receipt&, const Receipt&) = default;
};

// `prefix` and 12 random digits.
std::string new_taker(std::string_view prefix);
// The member of a take: the taker with the marks.
std::string marked(std::string_view taker, const std::string& group, const Uuid& topic_id);
// Fails with kConflict if the receipt is of another group or topic, or of an earlier topic of this name.
Task<> require_own(Client& client, const QueueName& queue, const Receipt& receipt);

}  // namespace kontiki::kafka_client
