// JobSteward: the only producer, worker and operator of one ordered queue. It sends jobs with ids and with delays that
// outlast the run, works on them, and shows, lists, cancels and runs them. It judges each answer by what it has done
// before. Owned by the run.
#pragma once

#include "kafka/messages/list_jobs.h"
#include "kafka/messages/produce.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka/messages/steer_jobs.h"
#include "sim/check/watch.h"
#include "sim/clients/kafka_client.h"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace kontiki::sim {

class JobSteward {
 public:
  static constexpr const char* kTopic = "steered";
  static constexpr const char* kResultsTopic = "results.steered";

  JobSteward(SimNode& node, std::vector<env::Address> bootstrap, std::uint64_t seed, Watch& watch);

  void expect_results();  // before begin(): the queue keeps them
  bool expects_results() const { return expects_results_; }
  void begin() { send(); }
  void finish() { finishing_ = true; }  // it then cancels all jobs that are left
  bool finished() const { return is_finished_; }
  // The number of changed jobs that each request was told, by its token. Those without a change are left out.
  const std::map<std::int64_t, std::int32_t>& told() const { return told_; }
  // Of the acceptances that have counted, by offset.
  const std::map<std::int64_t, std::string>& results() const { return results_; }

 private:
  // The job with the id "j<n>" has the offset n.
  struct Job {
    bool may_have_ended = false;  // an acceptance or a cancellation was sent
    bool has_ended = false;       // and has counted
    bool was_run = false;
  };
  using Then = std::function<void()>;

  void next();
  void send();
  void take();
  void settle();
  void steer(std::size_t job, bool cancels, std::int64_t cursor, const Then& then);
  void show(std::size_t job, std::int64_t cursor);
  void show_result(std::size_t job, std::int64_t cursor);
  void judge_result(std::size_t job, const kafka::ListJobsResponse::Job& shown);
  void list();
  void judge(const kafka::ListJobsResponse::Job& shown);
  std::size_t some_job();
  void insist_on_batch(const kafka::ProduceRequest& request, std::size_t jobs);
  // Until there is an answer without an error.
  template <class Request, class Answered>
  void insist(const Request& request, Answered answered);

  KafkaClient client_;
  Watch& watch_;
  std::vector<Job> jobs_;  // that are acknowledged
  std::deque<kafka::SettleJobsRequest::Verdict> held_;
  std::map<std::int64_t, std::int32_t> told_;
  std::map<std::int64_t, std::string> results_;
  std::uint64_t takes_ = 0;
  bool expects_results_ = false;
  bool finishing_ = false;
  bool is_finished_ = false;
};

}  // namespace kontiki::sim
