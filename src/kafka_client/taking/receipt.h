// Receipt: names one delivery of a job. A worker hands it in with its verdict, at any broker. A value.
#pragma once

#include "base/uuid.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka_client/client.h"
#include "model/member_id.h"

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
  std::string member = {};  // the take's id in the share group
  std::int32_t partition = -1;
  std::int64_t offset = -1;
  std::int16_t deliveries = 0;  // this one included
  // The take has used a share session. Then the receipt has no fields and no text.
  bool is_of_session = false;
  std::optional<TakeFields> stated_fields = {};  // none: the member id encodes them

  std::optional<QueueMarks> marks() const;
  kafka::SentTaker sent_taker() const;  // for the take and its verdicts
  // Of a receipt that names only its take.
  Receipt for_job(std::int32_t its_partition, std::int64_t its_offset, std::int16_t its_deliveries) const;

  // At most 160 letters, digits, '-', '~' and '.'.
  std::string text() const;
  void append_to(std::string& text) const;
  static std::optional<Receipt> parse(std::string_view text);
  friend auto operator<=>(const Receipt&, const Receipt&) = default;
};

std::string random_take_digits();  // twelve
QueueMarks marks_of(const std::string& group, const Uuid& topic_id);
// What all receipts of a new take share. `states_fields`: the cluster has feature level 13.
Receipt new_take(std::string_view digits, TakeFields fields, bool states_fields);
// Fails with kConflict if the receipt is of another group or topic, or of an earlier topic of this name.
Task<> require_own(Client& client, const QueueName& queue, const Receipt& receipt);

}  // namespace kontiki::kafka_client
