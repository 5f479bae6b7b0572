// The queue "t" with dead letters in "dlq.out", and a worker that saves steps. Few of its waiting jobs stay in memory.
#pragma once

#include "broker/queue/job_counts.h"
#include "broker/queue/share_host.h"
#include "kafka/messages/job_steps.h"
#include "kafka/messages/list_jobs.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "kafka/messages/take_jobs.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

#include <optional>
#include <string>
#include <vector>

namespace kontiki::broker {

class StepsFixture : public QueuesTest {
 protected:
  using Sent = kafka::SaveStepsRequest::Step;
  using Texts = std::vector<std::string>;
  using Shown = kafka::ListJobsResponse::Job;
  static constexpr std::int64_t kHourMs = 3'600'000;

  struct Held {
    std::int64_t offset = -1;
    std::int16_t deliveries = 0;
    std::string member = {};
    bool has_steps = false;
  };

  static World::Options with_few_in_memory() {
    World::Options options{.nodes = 3, .shards = 1, .seed = 1};
    options.limits.waiting_jobs_in_memory = 16;
    options.small_wal = true;
    return options;
  }
  explicit StepsFixture(World::Options options = with_few_in_memory()) : QueuesTest(std::move(options)) {
    set_topic("queue.enable", "true");
    set_topic("queue.dead.letters", kOut);
    set_topic("queue.backoff.ms", "0");
  }

  template <class Request>
  auto ask(const Request& request) {
    return world.client(leader()).call(request, 0);
  }
  Uuid topic_id() { return world.broker(leader()).shard(0).cluster().topic("t")->id; }
  const partition::StepTable& table() { return host().partition().steps(); }
  void add(std::size_t count = 1) { send(std::vector(count, record("job"))); }

  std::vector<Held> take_all(std::int32_t records_max = 1000, std::int32_t lock_ms = kHourMs) {
    const std::string member_id = "take-" + std::to_string(++takes_);
    const auto answer = ask(kafka::TakeJobsRequest{.group_id = "t",
                                                   .topic_id = topic_id(),
                                                   .partitions = {0},
                                                   .member_id = member_id,
                                                   .max_wait_ms = 200,
                                                   .max_records = records_max,
                                                   .lock_ms = lock_ms,
                                                   .isolates_suspects = false});
    EXPECT_EQ(answer.error_code, kafka::ErrorCode::kNone);
    std::vector<Held> jobs;
    for (const auto& partition : answer.partitions)
      for (const auto& acquired : partition.acquired_records)
        for (std::int64_t job = acquired.first_offset; job <= acquired.last_offset; ++job)
          jobs.push_back(
              {job, acquired.delivery_count, member_id, std::ranges::contains(partition.with_steps, job)});
    return jobs;
  }
  Held take(std::int32_t lock_ms = kHourMs) {
    const std::vector<Held> jobs = take_all(1, lock_ms);
    EXPECT_THAT(jobs, testing::SizeIs(1));
    return jobs.empty() ? Held() : jobs.front();
  }
  // `failed` names a wait for a signal.
  share::Ruling say(share::VerdictKind kind, const Held& job, const std::string& failed = {}) {
    kafka::SettleJobsRequest::Verdict verdict{.offset = job.offset,
                                              .delivery_count = job.deliveries,
                                              .member_id = job.member,
                                              .kind = static_cast<std::int8_t>(kind)};
    if (!failed.empty())
      verdict.failed_steps.push_back({static_cast<std::int8_t>(StepKind::kSignal), failed});
    const auto result = ask(kafka::SettleJobsRequest{"t", topic_id(), {verdict}}).results.at(0);
    EXPECT_EQ(result.error_code, kafka::ErrorCode::kNone);
    return static_cast<share::Ruling>(result.ruling);
  }

  static Sent step(std::string name, std::string_view value, StepKind kind = StepKind::kValue) {
    return {static_cast<std::int8_t>(kind), std::move(name), Slice::copy_of(value)};
  }
  static Sent nap_of(std::int64_t ms, std::string name = "nap") {
    return {static_cast<std::int8_t>(StepKind::kSleep), std::move(name), {}, ms};
  }
  static Sent signal_within(std::int64_t ms, std::string name = "go") {
    return {static_cast<std::int8_t>(StepKind::kSignal), std::move(name), {}, ms};
  }
  static kafka::SaveStepsRequest saving(const Held& job, std::vector<Sent> steps, bool waits = false) {
    return {"t", 0, job.offset, job.deliveries, job.member, std::move(steps), waits};
  }
  static kafka::SignalJobRequest signalling(std::int64_t job, std::string_view value,
                                            std::string name = "go") {
    return {.topic = "t", .offset = job, .name = std::move(name), .value = Slice::copy_of(value)};
  }
  kafka::ErrorCode save(const Held& job, Sent one) { return ask(saving(job, {std::move(one)})).error_code; }
  kafka::ErrorCode wait(const Held& job, std::vector<Sent> waits) {
    return ask(saving(job, std::move(waits), true)).error_code;
  }
  kafka::ErrorCode signal(std::int64_t job, std::string_view value, std::string name = "go") {
    return ask(signalling(job, value, std::move(name))).error_code;
  }

  // Each step is its name, and then its value, "open" or "timed out". A long value shows only its size.
  static Texts texts_of(const Slice& steps) {
    Texts texts;
    for (const JobStep& one : decode_steps(steps.bytes()).value())
      texts.push_back(one.name + "=" +
                      (one.is_open()                       ? "open"
                       : one.state == StepState::kTimedOut ? "timed out"
                       : one.value.size() > 100            ? std::to_string(one.value.size()) + " bytes"
                                                           : std::string(one.value.text())));
    return texts;
  }
  Texts read(const Held& job) {
    const auto answer = ask(saving(job, {}));
    EXPECT_EQ(answer.error_code, kafka::ErrorCode::kNone) << answer.error_message;
    return texts_of(answer.steps);
  }
  Shown show(std::int64_t job) { return ask(kafka::ListJobsRequest{.topic = "t", .offset = job}).jobs.at(0); }
  void redrive(bool from_start = false) {
    run(2);
    EXPECT_TRUE(world.wait_leader(kOut, 0));
    const auto answer =
        world.client(*world.leader(kOut, 0))
            .call(
                kafka::RedriveDeadLettersRequest{.topic = kOut, .target_topic = "", .from_start = from_start},
                0);
    EXPECT_EQ(answer.error_code, kafka::ErrorCode::kNone) << answer.error_message;
    EXPECT_GT(answer.count, 0);
  }

 private:
  int takes_ = 0;
};

}  // namespace kontiki::broker
