// RidingVerdicts: verdicts that travel in the request of a take, so that one commit serves both. They ride only if that
// request goes to the leader of them all. Otherwise, and after any error, settle() brings them to their leaders.
// Owned by the coroutine that runs the take. The arguments outlive it.
#pragma once

#include "kafka/messages/take_jobs.h"
#include "kafka_client/taking/settle.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::kafka_client {

class RidingVerdicts {
 public:
  RidingVerdicts(Client& client, const QueueName& queue, const std::vector<Verdict>& verdicts)
      : client_(client), queue_(queue), verdicts_(verdicts) {}

  // Comes before each request of the take. It puts the verdicts into the request, or sends them beside it.
  void board(const kafka::MetadataResponse::Topic& topic, std::int32_t leader,
             kafka::TakeJobsRequest& request);
  // Comes after each answer.
  void alight(const kafka::TakeJobsResponse& response);
  // Comes after the take. If the verdicts need longer than `patience_us`, each has a Problem that passes.
  Task<Rulings> rulings(std::optional<std::int64_t> patience_us);

 private:
  bool may_ride(const kafka::MetadataResponse::Topic& topic, std::int32_t leader) const;
  void send_apart();

  Client& client_;
  const QueueName& queue_;
  const std::vector<Verdict>& verdicts_;
  bool has_boarded_ = false;
  std::optional<Rulings> ruled_;  // in the answer to the take
  std::optional<Task<Rulings>> settling_;
};

}  // namespace kontiki::kafka_client
