// LostTakes: gives back the jobs of takes whose answers did not arrive. A leader may commit a take and then die or hand
// over, and a caller may leave. No worker has such jobs, so they cost no try and keep their places. Owned by Takers, and
// used on its thread.
#pragma once

#include "kafka/messages/take_jobs.h"
#include "kafka_client/client.h"
#include "kafka_client/taking/job.h"
#include "kafka_client/taking/taken.h"
#include "kafka_client/taking/unsent_jobs.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {

class LostTakes {
 public:
  // A take counts once for each partition, and an unsent job once. The locks of further ones end by themselves.
  static constexpr std::size_t kWaitingMax = 100'000;

  // A request under way. The take is lost in each partition that has not answered when this ends.
  class Open {
   public:
    Open(LostTakes& owner, ClientRef client, QueueName queue, Receipt take,
         std::vector<std::int32_t> partitions);
    ~Open();
    Open(const Open&) = delete;
    Open& operator=(const Open&) = delete;
    void answered(const kafka::TakeJobsResponse& response);

   private:
    LostTakes& owner_;
    const ClientRef client_;
    const QueueName queue_;
    const Receipt take_;
    std::vector<std::int32_t> unanswered_;
  };

  UnsentJobs pass_on(ClientRef client, const Taken& taken);
  bool is_empty() const { return waiting_ == 0; }

 private:
  friend class UnsentJobs;
  struct OfQueue {
    std::deque<Verdict> verdicts;
    Task<> giving_back;
  };
  void add(const ClientRef& client, const QueueName& queue, std::vector<Receipt> receipts);
  Task<> give_back(ClientRef client, QueueName queue, std::deque<Verdict>& verdicts);
  Task<> ask_once(Client& client, const QueueName& queue, std::deque<Verdict>& verdicts);

  // An entry keeps its client while it runs. Those that have ended go with the next lost take.
  std::map<std::pair<const Client*, QueueName>, OfQueue> queues_;
  std::size_t waiting_ = 0;  // Invariant: counts the verdicts of all queues
  std::map<std::uint64_t, std::pair<ClientRef, Taken::Locked>> unsent_;  // one for each UnsentJobs
  std::uint64_t last_unsent_ = 0;
  const std::shared_ptr<LostTakes*> self_ = std::make_shared<LostTakes*>(this);
};

}  // namespace kontiki::kafka_client
