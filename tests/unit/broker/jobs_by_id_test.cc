// ListJobs, SteerJobs and DescribeJobs, in a cluster whose budget is so small that most waiting jobs are parked.

#include "broker/queue/job_ids.h"
#include "broker/queue/queues.h"
#include "broker/queue/share_host.h"
#include "kafka/messages/describe_jobs.h"
#include "kafka/messages/list_jobs.h"
#include "kafka/messages/steer_jobs.h"
#include "model/time_headers.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

#include <numeric>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::IsEmpty;

class JobsByIdTest : public QueuesTest {
 protected:
  using Listing = kafka::ListJobsRequest;
  using Shown = kafka::ListJobsResponse::Job;
  using Jobs = std::vector<std::int64_t>;
  static constexpr std::int64_t kHourMs = 3'600'000;

  static World::Options with_few_in_memory() {
    World::Options options{.nodes = 3, .shards = 1, .seed = 1};
    options.limits.waiting_jobs_in_memory = 16;
    options.small_wal = true;
    return options;
  }
  JobsByIdTest() : QueuesTest(with_few_in_memory()) {
    set_topic("queue.enable", "true");
    run(1);
  }

  // Their ids are their offsets.
  void add(int count, std::optional<std::string_view> key = {}, std::int64_t delay_ms = 0) {
    std::vector<NewRecord> records;
    for (; count > 0; --count) {
      records.emplace_back(now_ms(), key.transform([](std::string_view text) { return as_bytes(text); }),
                           as_bytes("v"));
      records.back().add({"x-opt-delivery-id", as_bytes(std::to_string(added++))});
      if (delay_ms > 0) records.back().add({kDelay, as_bytes(std::to_string(delay_ms))});
      if (key && delay_ms > kInPlaceWithKeyMs)
        records.back().add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
    }
    send(records);
    run(1);
  }
  Jobs take(const std::string& group = "t", std::int32_t lock_ms = kHourMs) {
    std::optional<Jobs> got;
    host().share()->take({.group = group,
                          .member = std::to_string(++takes),
                          .records_max = 1000,
                          .bytes_max = 1u << 20,
                          .lock_ms = lock_ms},
                         [&](ErrorCode, const ShareAnswer& answer) {
                           got.emplace();
                           for (const share::Part& part : answer.acquired)
                             for (Offset at = part.first; at <= part.last; ++at) got->push_back(at.value);
                         });
    EXPECT_TRUE(world.wait([&] { return got.has_value(); }));
    return got.value_or(Jobs());
  }
  // On first deliveries.
  share::Ruling say(share::VerdictKind kind, int number_of_take, const Jobs& jobs,
                    const std::string& reason = {}) {
    share::Verdicts verdicts{.member = std::to_string(number_of_take), .kind = kind, .ms = kHourMs};
    for (const std::int64_t job : jobs) verdicts.records.push_back({Offset(job), 1, reason});
    std::vector<share::Ruling> rulings;
    host().share()->rule("t", verdicts,
                         [&](ErrorCode, std::vector<share::Ruling> all) { rulings = std::move(all); });
    EXPECT_TRUE(world.wait([&] { return !rulings.empty(); }));
    return rulings.at(0);
  }
  template <class Request>
  auto ask(const Request& request) {
    auto answer = world.client(leader()).call(request, 0);
    EXPECT_EQ(answer.error_code, ErrorCode::kNone);
    return answer;
  }
  Shown show(std::int64_t job) { return ask(Listing{.topic = "t", .id = std::to_string(job)}).jobs.at(0); }
  Jobs list(std::int8_t state) {
    Jobs all;
    Listing request{.topic = "t", .state = state, .jobs_max = 3};
    do {
      const auto page = ask(request);
      for (const Shown& job : page.jobs) all.push_back(job.offset);
      request.cursor = page.cursor;
    } while (request.cursor >= 0);
    return all;
  }
  std::int32_t steer(bool cancels, std::int64_t job, std::int64_t token = 0) {
    return ask(kafka::SteerJobsRequest{
                   .topic = "t", .cancels = cancels, .id = std::to_string(job), .token = token})
        .changed;
  }
  std::int32_t cancel(std::int64_t job) { return steer(true, job); }
  std::int32_t run_now(std::int64_t job) { return steer(false, job); }
  bool is_parked(std::int64_t job) {
    return host().share()->window("t")->parked().offsets().contains(Offset(job));
  }
  void change_leaders() {
    restart_all();
    run(5);
  }
  static Jobs range_of(std::int64_t first, std::size_t count) {
    Jobs jobs(count);
    std::iota(jobs.begin(), jobs.end(), first);
    return jobs;
  }

  std::int64_t added = 0;
  int takes = 0;  // each is a member of its own
};

TEST_F(JobsByIdTest, ACancellationCanSpareAJobThatHasStartedSinceItsListing) {
  add(1);
  EXPECT_THAT(take(), ElementsAre(0));
  add(1);
  const kafka::SteerJobsRequest request{
      .topic = "t", .cancels = true, .offsets = {0, 1}, .spares_locked = true};
  EXPECT_EQ(ask(request).changed, 1);
  EXPECT_EQ(show(0).state, Listing::kLocked);
  EXPECT_EQ(show(1).state, Listing::kFinished);
}

TEST_F(JobsByIdTest, ListsHaveEachJobOnceWhetherParkedOrNot) {
  set_topic("queue.ordered", "true");
  add(60);
  take();
  Jobs even, odd;
  for (std::int64_t job = 0; job < 60; ++job) (job % 2 == 0 ? even : odd).push_back(job);
  say(share::VerdictKind::kAccept, 1, odd);
  say(share::VerdictKind::kRelease, 1, even, "timeout");
  add(50, "key");
  add(50, std::nullopt, kHourMs);
  EXPECT_THAT(take(), ElementsAre(60));
  add(5);
  Jobs waiting = even;
  for (const std::int64_t job : range_of(61, 99)) waiting.push_back(job);
  std::ranges::reverse(odd);
  for (int round = 0; round < 2; ++round, change_leaders()) {
    ASSERT_TRUE(is_parked(0) && is_parked(109) && is_parked(110));
    EXPECT_EQ(list(Listing::kReady), range_of(160, 5));
    EXPECT_THAT(list(Listing::kLocked), ElementsAre(60));
    EXPECT_EQ(list(Listing::kWaiting), waiting);
    EXPECT_EQ(list(Listing::kFinished), odd);
    const Shown failing = show(0);
    EXPECT_EQ(std::tuple(failing.why, failing.delivery_count, failing.last_error),
              std::tuple(Shown::kBackOff, 1, "timeout"));
    EXPECT_EQ(show(109).why, Shown::kKey);
    EXPECT_GT(show(110).due_ms, now_ms() + kHourMs / 2);
  }
  const auto keys = ask(kafka::DescribeJobsRequest{.topic = "t", .counts_keys = true}).keys;
  ASSERT_EQ(keys.size(), 1u);
  EXPECT_EQ(keys[0].jobs, 50);
}

TEST_F(JobsByIdTest, AJobThatWasRunIsNotDelayedAgain) {
  add(60, std::nullopt, kHourMs);
  ASSERT_TRUE(is_parked(1));
  EXPECT_EQ(run_now(1) + run_now(59), 2);
  EXPECT_EQ(run_now(1), 0);
  EXPECT_THAT(list(Listing::kReady), ElementsAre(1, 59));
  change_leaders();
  EXPECT_THAT(take(), ElementsAre(1, 59));
}

TEST_F(JobsByIdTest, RunKeepsTheOrderOfAKey) {
  set_topic("queue.ordered", "true");
  add(1, "key", kHourMs);
  add(2, "key", 600'000);
  add(1, "key");
  EXPECT_EQ(run_now(0) + run_now(2), 2);
  EXPECT_THAT(take(), IsEmpty());
  EXPECT_EQ(run_now(1), 1);
  change_leaders();
  for (const std::int64_t job : {1, 2, 3, 0}) {
    ASSERT_THAT(take(), ElementsAre(job));
    say(share::VerdictKind::kAccept, takes, {job});
  }
}

TEST_F(JobsByIdTest, ARepeatedRequestChangesNothing) {
  add(1, std::nullopt, kHourMs);
  EXPECT_EQ(steer(false, 0, 77), 1);
  take();
  say(share::VerdictKind::kRelease, takes, {0});
  change_leaders();
  EXPECT_EQ(steer(false, 0, 77), 1);
  EXPECT_EQ(show(0).why, Shown::kBackOff);
  EXPECT_EQ(run_now(0), 1);
  EXPECT_THAT(take(), ElementsAre(0));
}

TEST_F(JobsByIdTest, ACancelledLockedJobBlocksItsKeyAndNeverReturns) {
  set_topic("queue.ordered", "true");
  add(3, "key");
  EXPECT_THAT(take(), ElementsAre(0));
  EXPECT_EQ(cancel(0), 1);
  change_leaders();
  EXPECT_EQ(cancel(0), 0);
  EXPECT_THAT(take(), IsEmpty());
  EXPECT_EQ(say(share::VerdictKind::kExtend, 1, {0}), share::Ruling::kClosed);
  say(share::VerdictKind::kRelease, 1, {0});
  EXPECT_THAT(take("t", 2'000), ElementsAre(1));
  EXPECT_EQ(cancel(1), 1);
  run(3);
  EXPECT_THAT(take(), ElementsAre(2));
  EXPECT_EQ(show(1).outcome, Shown::kCancelled);
}

TEST_F(JobsByIdTest, AShareConsumerCannotRenewACancelledJob) {
  add(2);
  ShareClient consumer = member("m");
  ASSERT_TRUE(world.wait([&] { return !consumer.get(consumer.fetch()).empty(); }));
  EXPECT_EQ(cancel(0), 1);
  const auto renew = [&](std::int64_t job) {
    std::optional<ErrorCode> error;
    host().share()->serve(
        {.group = "g", .member = "m", .acknowledgements = {{Offset(job), Offset(job), {4}}}, .renews = true},
        [&](ErrorCode, const ShareAnswer& answer) { error = answer.acknowledge_error; });
    EXPECT_TRUE(world.wait([&] { return error.has_value(); }));
    return error;
  };
  EXPECT_EQ(renew(0), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(renew(1), ErrorCode::kNone);
}

TEST_F(JobsByIdTest, AGroupThatBeginsLaterGetsNoCancelledJob) {
  add(3);
  EXPECT_EQ(cancel(1), 1);
  take("late");
  host().share()->starts().await_start("late", nullptr);
  run(2);
  EXPECT_THAT(take("late"), ElementsAre(0, 2));
}

TEST_F(JobsByIdTest, PlainJobsLeaveNoNoteAndNoId) {
  produce(50);
  const Jobs all = take();
  say(share::VerdictKind::kAccept, takes, all);
  EXPECT_EQ(ask(kafka::DescribeJobsRequest{.topic = "t"}).succeeded, 50);
  EXPECT_TRUE(host().partition().job_notes().is_empty());
  EXPECT_EQ(world.broker(leader()).shard(0).queues().ids(host()).index().size(), 0u);
}

TEST_F(JobsByIdTest, ANewLeaderReadsTheIdsBeforeAnybodyAsks) {
  add(40);
  change_leaders();
  EXPECT_EQ(world.broker(leader()).shard(0).queues().ids(host()).index().size(), 40u);
}

}  // namespace
}  // namespace kontiki::broker
