// WaitingMessages: the delayed messages of a topic or a queue that are neither delivered nor cancelled, at one moment.
// Owned by one `kontiki backup`. It takes 16 bytes for each, and a partition has a million at most.
#pragma once

#include "kafka_client/mirrors/copied_state.h"
#include "toolkit/record_format.h"
#include "toolkit/session.h"
#include "toolkit/shared.h"

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::toolkit {

// Asks for one page, and moves `request` behind it.
Outcome<kafka::ListDelayedResponse> next_delayed_page(Session& session, kafka::ListDelayedRequest& request);

class WaitingMessages {
 public:
  // The cluster must have Kontiki's own requests.
  static Outcome<WaitingMessages> list(Session& session, const std::string& topic);

  // Whether the record waits. A relative delay would begin again after a restore, so the due time replaces it. The record
  // is valid until the next call.
  bool select(RecordView& record);
  bool is_listed(const RecordView& record) const;  // with a due time

 private:
  struct Partition {
    std::int64_t scheduled_end = 0;  // all messages from here on wait
    kafka_client::DueTimes due;
  };

  std::map<std::int32_t, Partition> partitions_;
  std::string due_text_;
};

}  // namespace kontiki::toolkit
