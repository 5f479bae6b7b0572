// StepWorker: a worker of jobs with steps, as the libraries are. It has one job at a time, and runs its handler from the
// top at each delivery. It may fail, drop the job, or stand still beyond its lock. Owned by the PipelineRunner.
#pragma once

#include "kafka/messages/job_calls.h"
#include "kafka/messages/job_steps.h"
#include "kafka/messages/settle_jobs.h"
#include "share/verdict.h"
#include "sim/check/step_history.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::sim {

// The workers and their runner share this.
struct Pipelines {
  static constexpr const char* kParents = "pipelines";
  static constexpr const char* kLetters = "dlq.pipelines";
  static constexpr const char* kChildren = "parts";
  static constexpr std::int32_t kChildPartitions = 2;
  static constexpr std::int64_t kLockMs = 2000;
  static constexpr const char* kSignal = "go";

  Watch& watch;
  // A wait that begins by a clock that is ahead would outlast the run. So without right clocks no wait has an end.
  bool are_clocks_right = false;
  StepHistory history = {};
  // These parents are about to wait for their signal.
  std::set<std::string> awaiting = {};
  // The handlers of these parents have come to their end.
  std::set<std::string> ended = {};
  // The workers make no further mistakes.
  bool is_finishing = false;
};

class StepWorker {
 public:
  StepWorker(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Pipelines& shared,
             bool runs_children);

  void begin() { take_later(); }

 private:
  using Step = kafka::SaveStepsRequest::Step;

  void take_later();
  void take();
  // It sends the request to the leader, again after a retriable error. It drops the job if that does not help.
  template <class Request, class Done>
  void ask(const std::string& topic, std::int32_t partition, Request request, Done done, int tries = 3);
  // It tells whether the handler goes on after this answer.
  bool holds(kafka::ErrorCode error);
  kafka::SaveStepsRequest request_for(std::vector<Step> steps) const;
  const JobStep* saved(StepKind kind, std::string_view name) const;

  void read();
  // It may make a mistake first.
  void go_on();
  void run_handler();
  void save(const std::string& name);
  void wait(Step step);
  void call(std::size_t count);
  void add_children(std::vector<kafka::CallChildrenResponse::Child> left);
  void settle(share::VerdictKind kind, const std::string& failed_call = "");

  KafkaClient client_;
  Pipelines& shared_;
  const bool runs_children_;
  const std::string topic_;
  const std::string name_;
  std::uint64_t takes_ = 0;
  // These belong to the job that it holds. A deposed leader may answer, but it knows all that came before the take.
  StepHistory::Moment taken_at_ = 0;
  kafka::SettleJobsRequest::Verdict delivery_;
  std::string job_;
  JobSteps steps_;
};

}  // namespace kontiki::sim
