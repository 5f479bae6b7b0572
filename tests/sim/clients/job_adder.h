// JobAdder: the only producer and worker of a queue with queue.unique.until. It adds jobs with tokens and a few ids, and
// sends some adds again after their answers. It demands that an id is free once the take or the verdict that frees it is
// answered. Owned by the run.
#pragma once

#include "kafka/messages/produce.h"
#include "kafka/messages/settle_jobs.h"
#include "sim/check/added_jobs.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstdint>
#include <deque>
#include <set>
#include <vector>

namespace kontiki::sim {

class JobAdder {
 public:
  static constexpr const char* kTopic = "added";

  JobAdder(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch,
           bool frees_at_start);

  void begin() { next(); }
  void finish() { finishing_ = true; }  // it then only works
  bool finished() const { return finishing_ && !is_adding_; }
  const AddedJobs& added() const { return added_; }

 private:
  void next();
  void choose_jobs();
  void add();
  void answered(const kafka::ProduceResponse::Partition& answer);
  void take(Wire& wire);
  void settle(Wire& wire);

  KafkaClient client_;
  Watch& watch_;
  AddedJobs added_;
  std::vector<AddedJobs::Answer> jobs_;  // of the latest add
  std::int64_t chosen_us_ = 0;
  std::deque<kafka::SettleJobsRequest::Verdict> held_;
  std::set<std::int64_t> freed_;  // the offsets whose ids have to be free
  std::uint64_t names_ = 0;       // of tokens and takers
  bool is_adding_ = false;
  bool finishing_ = false;
};

}  // namespace kontiki::sim
