// The headers that Kafka's share groups (KIP-1191), Kafka Connect and Spring put on a dead letter. Pure.
#pragma once

#include "client/connection/routes.h"
#include "client/records/record_format.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::client {

struct DeadLetter {
  TopicPartition origin{"", -1};  // empty and -1 where the headers do not say
  std::int64_t offset = -1;
  std::string reason;       // one line
  bool is_pointer = false;  // the content was not copied and is still at the origin
};
DeadLetter read_dead_letter(const RecordView& record);

// Whether the header was added when the record became a dead letter.
bool is_dead_letter_header(std::string_view name);

}  // namespace kontiki::client
