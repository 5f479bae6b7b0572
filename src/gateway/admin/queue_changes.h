// The routes that create and change queues share these functions. They run on the gateway's thread.
#pragma once

#include "gateway/admin/handlers.h"
#include "kafka_client/jobs/queues.h"

#include <string>

namespace kontiki::gateway {

// The names of a body's fields, with blanks between them.
std::string queue_change_fields();
std::string new_queue_fields();
Outcome<kafka_client::QueueChange> queue_change_in(const json::value& body);
Outcome<kafka_client::NewQueue> new_queue_in(const json::value& body, std::string name);

struct ChangedQueue {
  kafka_client::Queue queue = {};
  std::string warning = {};
};
Task<ChangedQueue> make_queue(kafka_client::Client& client, const kafka_client::NewQueue& wanted);
Task<ChangedQueue> change_queue(kafka_client::Client& client, const std::string& name,
                                const kafka_client::QueueChange& change);

}  // namespace kontiki::gateway
