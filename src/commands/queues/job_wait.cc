#include "commands/queues/job_wait.h"

#include "base/printable.h"
#include "cli/units.h"
#include "kafka_client/jobs/job_ends.h"
#include "kafka_client/jobs/job_json.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <unistd.h>
#include <utility>

namespace kontiki::commands {
namespace {

using SeenJob = std::optional<kafka_client::QueueJob>;

constexpr std::int32_t kAwaitJobMs = 5000;

bool has_job_ended(const kafka_client::QueueJob& job) {
  return job.facts.state >= kafka::ListJobsRequest::kDead;
}

// It reads the rules each time, because the queue may begin to keep results meanwhile.
coro::Task<kafka_client::QueueJob> look_at_job(kafka_client::Client& client, const std::string& topic,
                                               const kafka_client::JobName& name) {
  const kafka_client::Queue queue = co_await kafka_client::find_queue(client, topic);
  co_return co_await kafka_client::find_job(client, queue, name);
}

// It waits for kAwaitJobMs at most. True if the leader has shown the job's acceptance.
coro::Task<bool> await_job(kafka_client::Client& client, const std::string& topic,
                           kafka_client::JobPlace place) {
  kafka::AwaitJobsRequest request{.topic = topic, .partition = place.partition, .timeout_ms = kAwaitJobMs};
  request.offsets.push_back(place.offset);
  const auto waiting = kafka_client::await_jobs(client, std::move(request));
  const kafka::AwaitJobsResponse ends = co_await waiting;
  co_return !ends.jobs.empty();
}

// It outlasts an outage, and stays with the first job that it has found.
coro::Task<> follow_job(kafka_client::Client& client, const std::string& topic,
                        const kafka_client::JobName& name, SeenJob& seen) {
  kafka_client::JobName wanted = name;
  for (const std::int64_t since_us = client.loop().now_us();;) {
    const auto looking = look_at_job(client, topic, wanted);
    auto found = co_await attempt(looking);
    if (!found && !found.error().passes()) co_await unexpected(found.error());
    // A recreated queue has another job at the same place.
    if (found && seen && found->facts.id && found->facts.id != seen->facts.id)
      co_await coro::refuse(coro::Code::kNotFound,
                            fmt::format("The queue '{}' was recreated, and no longer has the job.", topic));
    if (found) {
      const kafka_client::QueueJob& job = seen.emplace(std::move(*found));
      if (has_job_ended(job)) co_return;
      wanted = {.place = job.place};
    }
    const std::int64_t pause_us =
        std::clamp((client.loop().now_us() - since_us) / 4, 20 * coro::kMillisecondUs, coro::kSecondUs);
    const std::int64_t next_us = client.loop().now_us() + pause_us;
    if (seen) {
      const auto waiting = await_job(client, topic, wanted.place);
      const auto is_accepted = co_await attempt(waiting);
      // The next look-up reports a failure that lasts.
      if (found && is_accepted.value_or(false)) continue;
    }
    co_await client.loop().pause(std::max<std::int64_t>(next_us - client.loop().now_us(), 0));
  }
}

coro::Task<> follow_job_in_time(kafka_client::Client& client, const std::string& topic, const JobWait& wait,
                                SeenJob& seen) {
  coro::Signal ended(client.loop());
  coro::Task<> following = follow_job(client, topic, wait.name, seen);
  if (wait.timeout_ms > 0 && !following.is_done()) {
    following.when_done([&ended] { ended.notify(); });
    co_await ended.wait_until(client.loop().now_us() + wait.timeout_ms * coro::kMillisecondUs);
    if (!following.is_done()) co_return;
  }
  co_await following;
}

// Empty for an accepted job that has its result.
std::string failure_of_job(const kafka_client::QueueJob& job) {
  const auto& facts = job.facts;
  if (facts.outcome == kafka::ListJobsResponse::Job::kAccepted)
    return facts.result_error.empty() ? ""
                                      : "was accepted, but has no result: " + printable(facts.result_error);
  if (facts.outcome == kafka::ListJobsResponse::Job::kCancelled) return "was cancelled";
  if (facts.state == kafka::ListJobsRequest::kFinished && facts.outcome < 0)
    return "has ended, but its outcome is forgotten";
  return facts.last_error.empty() ? "has failed" : "has failed: " + printable(facts.last_error);
}

// A file or a pipe gets the exact bytes. A terminal gets no control characters.
void print_job_result(std::FILE* out, std::string_view result) {
  if (::isatty(fileno(out)) == 0) return fmt::print(out, "{}", result);
  if (result.ends_with('\n')) result.remove_suffix(1);
  for (const auto line : std::views::split(result, '\n'))
    fmt::print(out, "{}\n", printable(std::string(line.begin(), line.end())));
}

}  // namespace

Outcome<void> wait_for_job(Io& io, Session& session, const kafka_client::Queue& queue, const JobWait& wait) {
  SeenJob job;
  if (auto followed =
          session.run(follow_job_in_time(session.client(), queue.name, wait, job), "see the end of the job");
      !followed)
    return followed;
  const std::string name = kafka_client::job_name_text(wait.name);
  if (!job || !has_job_ended(*job))
    return failed(ExitCode::kUnreachable,
                  fmt::format("--timeout {} is over; the last known state of the job {} is {}",
                              cli::duration_text(wait.timeout_ms), name,
                              job ? kafka_client::kJobStates.at(static_cast<std::size_t>(job->facts.state))
                                  : "none, because no leader has answered"));
  if (wait.json)
    print_json(io.out, kafka_client::job_json(queue, *job, wall_clock_ms()));
  else
    print_job_result(io.out, job->facts.result.value_or(Slice()).text());
  const std::string failure = failure_of_job(*job);
  if (failure.empty()) return {};
  return failed(ExitCode::kRefused, fmt::format("the job {} {}", name, failure));
}

}  // namespace kontiki::commands
