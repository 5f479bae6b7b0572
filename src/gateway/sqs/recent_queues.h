// RecentQueues: the queues that receives and deletes have read a moment ago. Reading one parses its settings.
// A change through SQS at this broker shows at once. Any other shows after 10 ms, or after 50 ms to the
// requests that come while another one reads the queue anew. Owned by the Front.
#pragma once

#include "gateway/sqs/request.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string>

namespace kontiki::gateway::sqs {

using QueueRef = std::shared_ptr<const Queue>;

class RecentQueues {
 public:
  // As queue_of(). It checks the right to describe the queue for each request.
  Task<QueueRef> find(const Request& request);
  void forget();

 private:
  struct Recent {
    QueueRef queue;
    std::int64_t read_us = 0;   // when its reading began
    std::int64_t asked_us = 0;  // when the newest reading began, which may not have ended
  };
  std::map<std::string, Recent, std::less<>> queues_;  // bounded by the requests of 100 ms
  std::int64_t swept_us_ = 0;
  std::uint64_t generation_ = 0;  // counts forget()
};

}  // namespace kontiki::gateway::sqs
