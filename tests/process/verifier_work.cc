// The verifier as a member of a share group. It accepts every record, and logs what it took and what was confirmed.
#include "cli/command.h"
#include "kafka_client/taking/job_source.h"
#include "toolkit/session.h"
#include "verifier.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <vector>

namespace kontiki::verifier {
namespace {

constexpr std::int32_t kTakenAtOnce = 100;
constexpr std::int64_t kWorkOfBatchUs =
    20 * coro::kMillisecondUs;  // so that a fault mostly meets locked records
constexpr std::int64_t kPatienceUs = 2 * coro::kSecondUs;

std::int64_t steady_ns() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

void log_job(const char* event, const kafka_client::Job& job, std::int64_t when_ns) {
  fmt::print("{} {} {} {} {} {}\n", event, job.record.partition, job.record.offset,
             id_in(job.record.value.value_or("")), job.receipt.deliveries, when_ns);
}

coro::Task<> work_once(kafka_client::Client& client, kafka_client::JobSource& source) {
  const std::int64_t asked_ns = steady_ns();
  const kafka_client::Jobs taken = co_await source.take(kTakenAtOnce);
  if (taken.jobs.empty()) co_return;
  for (const kafka_client::Job& job : taken.jobs) log_job("taken", job, asked_ns);
  std::fflush(stdout);
  co_await client.loop().pause(kWorkOfBatchUs);
  std::vector<kafka_client::Verdict> verdicts;
  for (const kafka_client::Job& job : taken.jobs) verdicts.push_back({job.receipt});
  const auto rulings = co_await source.settle(taken.queue, verdicts, kPatienceUs);
  // Another ruling means that a fault took longer than the lock.
  coro::Outcome<> rest;
  for (std::size_t i = 0; i < rulings.size(); ++i) {
    if (rulings[i] == kafka_client::Ruling::kDone) log_job("confirmed", taken.jobs[i], steady_ns());
    if (!rulings[i]) rest = unexpected(rulings[i].error());
  }
  std::fflush(stdout);
  co_await std::move(rest);
}

coro::Task<> work_in_sessions(kafka_client::ClientRef client, kafka_client::QueueName queue) {
  kafka_client::Wanted wanted;
  wanted.queues.push_back({std::move(queue)});
  kafka_client::JobSource source(client, std::move(wanted));
  co_await source.open(true);
  while (!cli::interrupted()) {
    const coro::Task<> working = work_once(*client, source);
    const auto worked = co_await attempt(working);
    if (!worked) co_await client->before_next_try(worked.error(), client->loop().now_us());
  }
}

toolkit::Outcome<void> work_until_interrupted(const WorkOptions& options) {
  const auto session = toolkit::Session::connect(options.brokers);
  if (!session) return unexpected(session.error());
  return (*session)->run(work_in_sessions((*session)->shared_client(), {options.topic, options.group}));
}

}  // namespace

int work(const WorkOptions& options) {
  const auto done = work_until_interrupted(options);
  if (!done) fmt::print(stderr, "{}\n", done.error().message);
  return done ? 0 : 1;
}

}  // namespace kontiki::verifier
