// Cancels, runs and releases the jobs of a queue.
#include "kafka/messages/steer_jobs.h"

#include "kafka_client/jobs/held_jobs.h"
#include "kafka_client/jobs/job_selection.h"
#include "kafka_client/jobs/queue_jobs.h"
#include "kafka_client/partition_requests.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <map>
#include <optional>
#include <utility>
#include <vector>

namespace kontiki::kafka_client {
namespace {

std::int64_t steering_token() {
  std::int64_t token = 0;
  std::memcpy(&token, sasl::random_bytes(sizeof token).data(), sizeof token);
  return token | 1;
}

Task<SteeredJobs> steer_in(Client& client, kafka::SteerJobsRequest request, std::string_view action) {
  SteeredJobs steered;
  do {
    request.token = steering_token();
    const auto answer = co_await ask_partition(client, request, action);
    steered.found += answer.found;
    steered.changed += answer.changed;
    steered.has_locked |= answer.has_locked;
    request.cursor = answer.cursor;
  } while (request.cursor >= 0);
  co_return steered;
}

std::string_view state_in_words(const kafka::ListJobsResponse::Job& job, Steer how) {
  using Facts = kafka::ListJobsResponse::Job;
  if (job.outcome == Facts::kCancelled && !job.worker.empty())
    return "is cancelled already, and its worker still has the lock; `kontiki queue job release` ends that";
  if (job.outcome == Facts::kCancelled) return "is cancelled already";
  if (job.why == Facts::kKey) return "waits for an earlier job of its key";
  if (job.why == Facts::kKeyLimit) return "waits for the limit of its key";
  if (job.why == Facts::kBatch) return "waits for its batch";
  if (job.why == Facts::kTransaction) return "waits for an open transaction";
  if (job.state == kafka::ListJobsRequest::kDead)
    return "is dead; `kontiki dlq` redrives or drops its letter";
  if (job.state == kafka::ListJobsRequest::kFinished) return "is finished";
  if (job.state == kafka::ListJobsRequest::kLocked) return "is with a worker";
  if (job.state == kafka::ListJobsRequest::kWaiting && how == Steer::kRelease) return "is waiting";
  return job.state == kafka::ListJobsRequest::kReady ? "is ready"
                                                     : "has changed meanwhile, or waits in an older way";
}

// A partition only counts the jobs that it has found, and it does not know a dead job whose record has gone.
struct DoubtedName {
  JobName name;
  bool is_surely_absent = false;  // from the queue's partitions
};

// `moved` gets the present places of the jobs that a restore has moved.
Task<std::vector<JobName>> unknown_among(Client& client, const Queue& queue,
                                         const std::vector<DoubtedName>& doubted,
                                         std::vector<JobPlace>& moved) {
  std::vector<JobName> unknown;
  std::optional<Code> failure;  // it would come again for each further name
  for (const DoubtedName& one : doubted) {
    std::optional<Code> code = failure;
    if (!failure) {
      const auto finding = find_job(client, queue, one.name);
      const Outcome<QueueJob> job = co_await attempt(finding);
      if (job && !one.name.id && job->place != one.name.place) moved.push_back(job->place);
      if (job) continue;
      code = job.error().code;
      if (code != Code::kNotFound) failure = code;
    }
    if (code == Code::kNotFound || one.is_surely_absent) unknown.push_back(one.name);
  }
  co_return unknown;
}

// The job explains why nothing has changed, if the user may read it.
Task<> refuse_unchanged(Client& client, const Queue& queue, Steer how, const JobName& name) {
  const auto finding = find_job(client, queue, name);
  const Outcome<QueueJob> job = co_await attempt(finding);
  const std::string first = job_name_text(name);
  const std::string rule = how == Steer::kCancel ? "Only a ready, locked or waiting job can be cancelled."
                           : how == Steer::kRelease
                               ? "Only a locked job can be released."
                               : fmt::format("Only a job that waits for {} can be run now.", kWaitsThatRun);
  const std::string reason =
      job ? fmt::format(": the job {} {}", first, state_in_words(job->facts, how)) : "";
  co_await refuse(Code::kConflict, fmt::format("No job has changed{}. {}", reason, rule));
}

}  // namespace

Task<SteeredJobs> steer_offsets(Client& client, const Queue& queue, Steer how, std::int32_t partition,
                                const std::vector<std::int64_t>& offsets, SteeringScope scope) {
  const std::string action =
      fmt::format("{} jobs of the queue '{}'", how == Steer::kCancel ? "cancel" : "run", queue.name);
  const kafka::SteerJobsRequest request{.topic = queue.name,
                                        .partition = partition,
                                        .cancels = how == Steer::kCancel,
                                        .offsets = offsets,
                                        .spares_locked = scope.spares_locked,
                                        .runs_followers = scope.runs_followers,
                                        .ends_waits = scope.ends_waits,
                                        .spares_signals = scope.spares_signals};
  const auto steering = steer_in(client, request, action);
  co_return co_await steering;
}

Task<SteeredJobs> steer_jobs(Client& client, const Queue& queue, Steer how, const std::vector<JobName>& names,
                             bool spares_signals) {
  if (names.empty()) co_await refuse(Code::kBadRequest, "Name at least one job.");
  for (const JobName& name : names) co_await check_job_name(queue, name);
  const std::string action = fmt::format("{} jobs of the queue '{}'",
                                         how == Steer::kCancel    ? "cancel"
                                         : how == Steer::kRelease ? "release"
                                                                  : "run",
                                         queue.name);
  kafka::SteerJobsRequest request;
  request.topic = queue.name;
  request.cancels = how == Steer::kCancel;
  request.releases = how == Steer::kRelease;
  request.runs_followers = request.ends_waits = how == Steer::kRun;
  request.spares_signals = spares_signals;
  SteeredJobs all;
  const auto add = [&all](const SteeredJobs& more) {
    all.found += more.found;
    all.changed += more.changed;
    all.has_locked |= more.has_locked;
  };
  std::vector<DoubtedName> doubted;
  auto ask = [&](std::int32_t partition) {
    request.partition = partition;
    return steer_in(client, request, action);
  };
  std::map<std::int32_t, std::vector<std::vector<std::int64_t>>> offsets;  // of each request, by partition
  for (const JobName& name : names) {
    if (name.id) {
      request.id = name.id;
      const auto results = co_await in_each_partition<SteeredJobs>(queue.partitions, ask);
      const std::int64_t found_before = all.found;
      for (const SteeredJobs& one : results) add(one);
      if (all.found == found_before) doubted.push_back({name, true});
      continue;
    }
    auto& lists = offsets[name.place.partition];
    if (lists.empty() || lists.back().size() == kafka::SteerJobsRequest::kJobsMax) lists.emplace_back();
    lists.back().push_back(name.place.offset);
  }
  request.id.reset();
  for (auto& in_partition : offsets)
    for (std::vector<std::int64_t>& list : in_partition.second) {
      request.offsets = std::move(list);
      const SteeredJobs one = co_await ask(in_partition.first);
      add(one);
      if (one.changed >= std::ssize(request.offsets)) continue;
      for (const std::int64_t offset : request.offsets)
        doubted.push_back({{.place = {in_partition.first, offset}}, one.found == 0});
    }
  std::vector<JobPlace> moved;
  all.unknown = co_await unknown_among(client, queue, doubted, moved);
  for (const JobPlace& place : moved) {
    request.offsets.assign(1, place.offset);
    const SteeredJobs one = co_await ask(place.partition);
    all.changed += one.changed;
    all.has_locked |= one.has_locked;
    // Its cancelled original may be counted already.
    all.found = std::max(all.found, all.changed);
  }
  if (all.has_locked) co_await outwait_held_jobs(client);
  if (all.changed == 0 && !all.unknown.empty())
    co_await refuse(Code::kNotFound, unknown_jobs_text(queue, all.unknown) + " No job has changed.");
  if (all.changed == 0) co_await refuse_unchanged(client, queue, how, names.front());
  if (how == Steer::kCancel) all.warning = co_await older_result_warning(client, queue, names);
  co_return all;
}

}  // namespace kontiki::kafka_client
