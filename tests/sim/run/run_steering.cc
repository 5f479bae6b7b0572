// Run: a queue whose jobs are shown, cancelled and run by id. In half of the runs it keeps results.

#include "sim/check/job_order.h"
#include "sim/check/job_results.h"
#include "sim/check/parked_jobs.h"
#include "sim/check/steered_jobs.h"
#include "sim/run/run.h"

namespace kontiki::sim {
namespace {

constexpr std::uint64_t kSteeringStream = 0x57ee'21d0'0b5b'1d5aULL;

}  // namespace

bool Run::set_up_steering() {
  Prng prng(plan_.seed ^ kSteeringStream);
  if (prng.chance(1, 4)) return true;
  const Uuid id = Uuid::random(prng);
  watch_.whole_logs.follow(id, {.name = JobSteward::kTopic,
                                .groups = {JobSteward::kTopic},
                                .keeps_unfinished = true,
                                .segment_bytes = 8u << 10});
  steward_ = std::make_unique<JobSteward>(*client_nodes_.back(), bootstrap(), prng.next(), watch_);
  metadata::Configs configs{
      {"queue.enable", "true"},      {"queue.ordered", "true"},    {"queue.tries", "-1"},
      {"queue.lock.ms", "2000"},     {"queue.backoff.ms", "3000"}, {"queue.backoff.max.ms", "3000"},
      {"queue.dead.letters", ""},    {"retention.ms", "-1"},       {"retention.unfinished", "true"},
      {"retention.finished.ms", "1"}};
  const std::size_t replicas = std::min<std::size_t>(plan_.nodes, 3);
  if (prng.chance(1, 2)) {
    steward_->expect_results();
    configs["queue.results.ms"] = "315360000000";
    // Small batches make many plans.
    const metadata::Configs of_results{
        {"queue.takes.results", "true"}, {"retention.ms", "-1"}, {"max.message.bytes", "300"}};
    if (!create_topic({.name = JobSteward::kResultsTopic,
                       .id = Uuid::random(prng),
                       .configs = of_results,
                       .partitions = {}},
                      1, replicas))
      return false;
  }
  return create_topic({.name = JobSteward::kTopic, .id = id, .configs = configs, .partitions = {}}, 1,
                      replicas);
}

void Run::audit_steering(const PartitionKey& key, const WholeLogs::Partition& whole) {
  watch_.judge("jobs by id", judge_steered_jobs(key, whole.log, steward_->told()));
  if (steward_->expects_results())
    watch_.judge("results",
                 judge_job_results(whole.log, logs_of(JobSteward::kResultsTopic).at(0), steward_->results()));
  watch_.judge("parked jobs", judge_parked_jobs(key, whole.log, whole.losses));
  watch_.judge("job order", judge_job_order(key, whole.log, whole.losses));
}

}  // namespace kontiki::sim
