// FlowRunner: the only producer, worker and operator of a queue with batches. It adds flows, and further members while
// their batch runs. It lets jobs fail, cancels some, and redrives the dead letters. Owned by the run.
#pragma once

#include "kafka/messages/settle_jobs.h"
#include "model/record_headers.h"
#include "sim/check/job_flows.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <vector>

namespace kontiki::sim {

class FlowRunner {
 public:
  static constexpr const char* kTopic = "flows";
  static constexpr const char* kLettersTopic = "dlq.flows";
  static constexpr const char* kResultsTopic = "results.flows";

  FlowRunner(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch);

  void begin() { next(); }
  // From then on it only accepts jobs.
  void finish() { finishing_ = true; }
  bool finished() const { return finishing_ && jobs_.empty(); }
  // It has sent an acceptance for these offsets.
  const std::set<std::int64_t>& accepted() const { return accepted_; }
  const std::vector<ListedResults>& lists() const { return lists_; }

 private:
  void next();
  void choose_flow();
  void choose_job(const std::string& batch, const std::string& after, std::string_view when);
  void add();
  void take(Wire& wire);
  void settle(Wire& wire);
  void cancel(Wire& wire);
  void redrive();
  void list_results(Wire& wire);

  KafkaClient client_;
  Watch& watch_;
  // These jobs are being added.
  std::vector<NewRecord> jobs_;
  std::deque<kafka::SettleJobsRequest::Verdict> held_;
  std::set<std::int64_t> accepted_;
  std::vector<ListedResults> lists_;
  std::int64_t newest_offset_ = 0;
  std::uint64_t flows_ = 0;
  std::uint64_t names_ = 0;
  bool finishing_ = false;
};

}  // namespace kontiki::sim
