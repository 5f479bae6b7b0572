// ShareMember: the membership of this process in a share group that reads one topic (KIP-932). The Client outlives it.
#pragma once

#include "base/uuid.h"
#include "kafka_client/client.h"
#include "kafka_client/taking/receipt.h"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

class ShareMember {
 public:
  ShareMember(Client& client, QueueName queue, std::string id)
      : client_(client), queue_(std::move(queue)), id_(std::move(id)) {}
  ShareMember(const ShareMember&) = delete;
  ShareMember& operator=(const ShareMember&) = delete;

  // From then on it sends heartbeats, also through outages.
  Task<> join();
  // Asks once. A member that cannot leave expires.
  Task<> leave();
  // Fails once the coordinator has refused a heartbeat for good.
  Outcome<> state() const { return state_; }

  const QueueName& queue() const { return queue_; }
  const std::string& id() const { return id_; }
  const Uuid& topic_id() const { return topic_id_; }
  const std::vector<std::int32_t>& assigned() const { return assigned_; }

 private:
  Task<> heartbeat();
  Task<> stay();

  Client& client_;
  const QueueName queue_;
  const std::string id_;

  std::int32_t coordinator_ = -1;
  std::int32_t epoch_ = 0;  // 0: not joined
  std::int64_t interval_us_ = 0;
  Uuid topic_id_;
  std::vector<std::int32_t> assigned_;
  Outcome<> state_;
  Task<> staying_;
};

// Whether a worker should wait and try again: after an outage, or a temporary refusal of its login.
inline bool is_worth_waiting(const Problem& problem) {
  return problem.passes() || problem.code == Code::kNotLoggedIn || problem.is_over_lock_limit();
}

}  // namespace kontiki::kafka_client
