// A committed step never runs again, and no waiting job is stranded.

#include "broker/queue/unfinished_jobs.h"
#include "kafka/messages/steer_jobs.h"
#include "steps_fixture.h"

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using share::Ruling;
using share::VerdictKind;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class JobStepsTest : public StepsFixture {
 protected:
  // The jobs wait from one to two hours, so that each has a range of its own.
  void let_wait(std::size_t count, Sent (*kind)(std::int64_t, std::string)) {
    add(count);
    for (std::size_t left = count; left > 0; --left) {
      const Held job = take();
      ASSERT_EQ(wait(job, {kind(kHourMs + job.offset * 1000, "go")}), ErrorCode::kNone);
    }
    run(1);
  }
  bool is_parked(std::int64_t job) {
    return host().share()->window("t")->parked().offsets().contains(Offset(job));
  }
  std::vector<std::int64_t> listed(std::int8_t why) {
    std::vector<std::int64_t> jobs;
    kafka::ListJobsRequest request{.topic = "t",
                                   .state = kafka::ListJobsRequest::kWaiting,
                                   .jobs_max = 7,
                                   .why = why,
                                   .sorts_by_due = true};
    do {
      const auto page = ask(request);
      for (const Shown& job : page.jobs) jobs.push_back(job.offset);
      request.cursor = page.cursor;
      request.cursor_ms = page.cursor_ms;
    } while (request.cursor >= 0);
    return jobs;
  }
};

TEST_F(JobStepsTest, ALaterDeliveryGetsTheStepsAndTheLastCursor) {
  add(2);
  const Held first = take();
  EXPECT_FALSE(first.has_steps);
  for (const Sent& one :
       {step("charge", "7"), step("", "1", StepKind::kCursor), step("", "2", StepKind::kCursor)})
    EXPECT_EQ(save(first, one), ErrorCode::kNone);
  EXPECT_THAT(texts_of(ask(saving(first, {step("charge", "8")})).steps), ElementsAre("charge=7"));
  say(VerdictKind::kRelease, first);
  restart_all();
  run(5);
  const std::vector<Held> jobs = take_all();
  ASSERT_THAT(jobs, SizeIs(2));
  EXPECT_TRUE(jobs[0].has_steps && !jobs[1].has_steps);
  EXPECT_THAT(read(jobs[0]), ElementsAre("charge=7", "=2"));
  say(VerdictKind::kAccept, jobs[0]);
  run(1);
  EXPECT_TRUE(table().is_empty());
}

TEST_F(JobStepsTest, OfTwoSavesUnderWayTheSecondGetsTheValueOfTheFirst) {
  add();
  const Held job = take();
  TestClient one = world.client(leader()), other = world.client(leader());
  const auto first = one.send(saving(job, {step("charge", "1")}), 0);
  const auto second = other.send(saving(job, {step("charge", "2")}), 0);
  Texts told = texts_of(one.receive<kafka::SaveStepsRequest>(first, 0).steps);
  told.append_range(texts_of(other.receive<kafka::SaveStepsRequest>(second, 0).steps));
  EXPECT_EQ(told, read(job));
  EXPECT_THAT(told, SizeIs(1));
}

TEST_F(JobStepsTest, AFrozenWorkerNeitherSavesNorEndsAJobThatSleeps) {
  add();
  const Held frozen = take(1000);
  run(2);
  EXPECT_EQ(save(frozen, step("charge", "late")), ErrorCode::kInvalidRecordState);
  const Held next = take();
  ASSERT_EQ(wait(next, {nap_of(5000)}), ErrorCode::kNone);
  ASSERT_EQ(show(0).delivery_count, frozen.deliveries);
  for (const VerdictKind kind : {VerdictKind::kAccept, VerdictKind::kExtend, VerdictKind::kRelease})
    EXPECT_EQ(say(kind, frozen), Ruling::kOvertaken);
  EXPECT_EQ(wait(next, {nap_of(5000)}), ErrorCode::kNone) << "the answer may have been lost";
  run(6);
  EXPECT_EQ(say(VerdictKind::kAccept, frozen), Ruling::kOvertaken);
  EXPECT_THAT(read(take()), ElementsAre("nap="));
}

TEST_F(JobStepsTest, ASleepCostsNoTryAndItsFirstCallFixesItsEnd) {
  add();
  const std::int64_t end_ms = now_ms() + 60'000;
  ASSERT_EQ(wait(take(), {nap_of(60'000), signal_within(-1)}), ErrorCode::kNone);
  run(20);
  ASSERT_EQ(signal(0, "yes"), ErrorCode::kNone);
  const Held woken = take();
  EXPECT_THAT(read(woken), ElementsAre("nap=open", "go=yes"));
  ASSERT_EQ(wait(woken, {nap_of(60'000)}), ErrorCode::kNone);
  EXPECT_EQ(show(0).why, Shown::kSleep);
  restart_all();
  world.sim().run_for((end_ms - now_ms() - 1000) * 1000);
  EXPECT_THAT(take_all(), IsEmpty());
  run(2);
  const Held rested = take();
  EXPECT_EQ(rested.deliveries, 1);
  EXPECT_THAT(read(rested), ElementsAre("go=yes", "nap="));
}

TEST_F(JobStepsTest, AnEarlySignalIsKeptAndReplacesNoStep) {
  add();
  EXPECT_EQ(signal(0, "early"), ErrorCode::kNone);
  EXPECT_TRUE(ask(signalling(0, "early")).is_repeat);
  EXPECT_EQ(signal(0, "other"), ErrorCode::kDuplicateResource);
  const Held job = take();
  EXPECT_EQ(save(job, step("go", "mine")), ErrorCode::kNone);
  EXPECT_EQ(signal(0, "late", "second"), ErrorCode::kNone);
  ASSERT_EQ(wait(job, {signal_within(kHourMs, "second")}), ErrorCode::kNone);
  const Held again = take();
  EXPECT_THAT(read(again), ElementsAre("go=early", "go=mine", "second=late"));
  say(VerdictKind::kAccept, again);
  EXPECT_EQ(signal(0, "v", "third"), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(signal(1, "v"), ErrorCode::kResourceNotFound);
}

TEST_F(JobStepsTest, ASignalByIdGoesToTheNewestUnfinishedJob) {
  send(std::vector(20, record("job", "x-opt-delivery-id", "order")));
  for (const Held& job : take_all())
    if (job.offset > 1) say(VerdictKind::kAccept, job);
  EXPECT_EQ(ask(kafka::SignalJobRequest{.topic = "t", .id = "order", .name = "go"}).offset, 1);
  EXPECT_EQ(ask(kafka::SignalJobRequest{.topic = "t", .id = "none", .name = "go"}).error_code,
            ErrorCode::kResourceNotFound);
}

// The signal is sent at each moment around the give-back, and then around the read that commits the timeout.
TEST_F(JobStepsTest, EachAcceptedSignalReachesItsHandler) {
  int accepted = 0, late = 0;
  for (const bool around_timeout : {false, true})
    for (std::int64_t lead_us = -3000; lead_us <= 3000; lead_us += 500) {
      add();
      Held job = take();
      auto of_worker = saving(job, {signal_within(around_timeout ? 10 : kHourMs)}, true);
      if (around_timeout) {
        ask(of_worker);
        job = take();
        of_worker = saving(job, {});
      }
      TestClient worker = world.client(leader()), sender = world.client(leader());
      if (lead_us < 0) sender.send(signalling(job.offset, "yes"), 0);
      if (lead_us >= 0) worker.send(of_worker, 0);
      world.sim().run_for(std::abs(lead_us));
      lead_us < 0 ? worker.send(of_worker, 0) : sender.send(signalling(job.offset, "yes"), 0);
      const bool is_accepted = sender.receive<kafka::SignalJobRequest>(1, 0).error_code == ErrorCode::kNone;
      const auto answer = worker.receive<kafka::SaveStepsRequest>(1, 0);
      ++(is_accepted ? accepted : late);
      if (!around_timeout) job = take();
      EXPECT_THAT(around_timeout ? texts_of(answer.steps) : read(job),
                  ElementsAre(is_accepted ? "go=yes" : "go=timed out"))
          << lead_us;
      say(VerdictKind::kAccept, job);
    }
  EXPECT_GT(accepted, 13);
  EXPECT_GT(late, 0);
}

TEST_F(JobStepsTest, ANewLeaderWakesAParkedJobWhoseSignalIsCommitted) {
  let_wait(60, signal_within);
  ASSERT_TRUE(is_parked(10) && is_parked(11));
  ASSERT_EQ(signal(10, "now"), ErrorCode::kNone);
  EXPECT_EQ(take().offset, 10);
  ASSERT_EQ(signal(11, "then"), ErrorCode::kNone);
  ASSERT_TRUE(table().due().contains(Offset(11)));
  restart_all();
  run(5);
  const Held job = take();
  EXPECT_THAT(read(job), ElementsAre("go=then"));
  EXPECT_THAT(take_all(), IsEmpty());
}

TEST_F(JobStepsTest, WaitingJobsAreNoRetriesInCountsAndLists) {
  let_wait(40, nap_of);
  add(2);
  ASSERT_EQ(wait(take(), {signal_within(-1)}), ErrorCode::kNone);
  const Held failing = take();
  ask(kafka::SettleJobsRequest{"t", topic_id(), {{0, failing.offset, 1, failing.member, 2, 60'000}}});
  run(1);
  const JobCounts counts = count_jobs(host(), "t", now_ms());
  EXPECT_EQ(counts.in_steps, (partition::WaitingJobs{.for_sleep = 40, .for_signal = 1}));
  EXPECT_EQ(std::tuple(counts.ready, counts.backing_off, counts.delayed), std::tuple(0, 1, 41));
  EXPECT_THAT(listed(Shown::kSleep), SizeIs(40));
  EXPECT_THAT(listed(Shown::kSignal), ElementsAre(40));
  EXPECT_THAT(listed(Shown::kBackOff), ElementsAre(41));
  const std::vector<std::int64_t> all = listed(0);
  ASSERT_THAT(all, SizeIs(42));
  EXPECT_EQ(std::pair(all.front(), all.back()), std::pair(41L, 40L));
  EXPECT_EQ(show(40).due_ms, -1);
  EXPECT_TRUE(show(40).has_steps);
  EXPECT_EQ(host().tries().histories().of(Offset(40)), JobHistory()) << "a wait is no try";
}

TEST_F(JobStepsTest, AWaitThatIsNotCommittedYetNeverLooksLikeARetry) {
  for (std::int64_t lead_us = 0; lead_us <= 3000; lead_us += 250) {
    add();
    const Held job = take();
    TestClient worker = world.client(leader()), viewer = world.client(leader());
    viewer.send(kafka::ListJobsRequest{.topic = "t", .offset = job.offset}, 0);
    world.sim().run_for(lead_us);
    worker.call(saving(job, {nap_of(kHourMs)}, true), 0);
    EXPECT_NE(viewer.receive<kafka::ListJobsRequest>(1, 0).jobs.at(0).why, Shown::kBackOff) << lead_us;
  }
}

TEST_F(JobStepsTest, ABackupSeesAWaitingJobAsReady) {
  let_wait(40, nap_of);
  std::optional<UnfinishedJobs> page;
  list_unfinished(world.broker(leader()).shard(0), host().id(), "t", Offset(0), 100,
                  world.sim().now_us() + 60 * kSecond, Offset(0),
                  [&](ErrorCode, UnfinishedJobs found) { page = std::move(found); });
  ASSERT_TRUE(world.wait([&] { return page.has_value(); }));
  EXPECT_EQ(page->runs.back().last, Offset(39));
  for (const UnfinishedRun& one : page->runs) EXPECT_LT(one.due_ms, now_ms()) << one.first.value;
}

TEST_F(JobStepsTest, ARunEndsASleepAndTimesAWaitOut) {
  let_wait(40, nap_of);
  add();
  ASSERT_EQ(wait(take(), {signal_within(-1)}), ErrorCode::kNone);
  ASSERT_TRUE(is_parked(10));
  EXPECT_EQ(ask(kafka::SteerJobsRequest{.topic = "t", .offsets = {10, 40}}).changed, 0);
  EXPECT_EQ(ask(kafka::SteerJobsRequest{.topic = "t", .offsets = {10, 40}, .ends_waits = true}).changed, 2);
  EXPECT_EQ(signal(40, "late"), ErrorCode::kDuplicateResource);
  const std::vector<Held> jobs = take_all();
  ASSERT_THAT(jobs, SizeIs(2));
  EXPECT_THAT(read(jobs[0]), ElementsAre("go="));
  EXPECT_THAT(read(jobs[1]), ElementsAre("go=timed out"));
}

TEST_F(JobStepsTest, ACancellationAndAPurgeTakeTheSteps) {
  let_wait(40, nap_of);
  add();
  const Held running = take();
  EXPECT_EQ(ask(kafka::SteerJobsRequest{.topic = "t", .cancels = true, .offsets = {10, 40}}).changed, 2);
  EXPECT_EQ(save(running, step("charge", "1")), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(signal(40, "v"), ErrorCode::kInvalidRecordState);
  EXPECT_EQ(table().waiting().all(), 39);
  host().delete_records(PartitionHost::kAllRecords, world.sim().now_us() + 60 * kSecond,
                        [](ErrorCode, Offset) {});
  run(1);
  EXPECT_EQ(table().bytes(), 0U);
}

TEST_F(JobStepsTest, AWaitingJobKeepsItsKeyAndItsTtlRunsOn) {
  set_topic("queue.ordered", "true");
  send({record("first", "ttl", "10000"), record("second")});
  ASSERT_EQ(wait(take(), {nap_of(kHourMs)}), ErrorCode::kNone);
  EXPECT_THAT(take_all(), IsEmpty());
  run(12);
  EXPECT_EQ(take().offset, 1);
  EXPECT_THAT(moved(), ElementsAre(testing::HasSubstr("message=expired")));
}

TEST_F(JobStepsTest, BadInputIsRefusedAndChangesNothing) {
  add();
  const Held job = take();
  ASSERT_EQ(save(job, step("charge", "1")), ErrorCode::kNone);
  EXPECT_EQ(save(job, step("", "v")), ErrorCode::kInvalidRequest);
  EXPECT_EQ(save(job, step(std::string(257, 'n'), "v")), ErrorCode::kInvalidRequest);
  EXPECT_EQ(save(job, step("odd", "v", static_cast<StepKind>(77))), ErrorCode::kInvalidRequest);
  EXPECT_EQ(save(job, step("large", std::string(kStepValueBytesMax + 1, 'v'))), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(save(job, step("go", "forged", StepKind::kSignal)), ErrorCode::kInvalidRequest);
  for (const std::vector<Sent>& waits : std::vector<std::vector<Sent>>{
           {}, {step("value", "v")}, {nap_of(-1)}, {nap_of(kStepWaitMsMax + 1)}, {nap_of(1), nap_of(2)}})
    EXPECT_EQ(wait(job, waits), ErrorCode::kInvalidRequest);
  EXPECT_EQ(wait(job, {nap_of(1, "charge")}), ErrorCode::kDuplicateResource);
  set_topic("retention.unfinished", "false");
  set_topic("retention.ms", "600000");
  EXPECT_EQ(wait(job, {nap_of(kHourMs)}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(world.client(0).call(kafka::ListStepsRequest{.topic = kOut}, 0).error_code,
            ErrorCode::kInvalidTopicException);
  EXPECT_THAT(read(job), ElementsAre("charge=1"));
}

TEST_F(JobStepsTest, TheLimitsOfAJobCountStepsThatAreNotCommittedYet) {
  add(2);
  const Held wide = take(), deep = take();
  std::deque<TestClient> savers;
  for (int i = 0; i < 5; ++i) savers.emplace_back(world.sim(), World::name(leader()), 9092);
  for (std::size_t i = 0; i < savers.size(); ++i)
    savers[i].send(saving(wide, {step(std::to_string(i), std::string(kStepValueBytesMax, 'v'))}), 0);
  int refused = 0;
  for (TestClient& saver : savers)
    refused += saver.receive<kafka::SaveStepsRequest>(1, 0).error_code == ErrorCode::kMessageTooLarge ? 1 : 0;
  EXPECT_EQ(refused, 1);
  std::vector<Sent> most{step("", "1", StepKind::kCursor)};
  while (most.size() < kJobStepsMax) most.push_back(step(std::to_string(most.size()), "v"));
  ASSERT_EQ(ask(saving(deep, most)).error_code, ErrorCode::kNone);
  EXPECT_EQ(save(deep, step("further", "v")), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(signal(deep.offset, "v"), ErrorCode::kMessageTooLarge);
  EXPECT_EQ(save(deep, step("", "2", StepKind::kCursor)), ErrorCode::kNone);
}

class StepsInLittleMemoryTest : public StepsFixture {
 protected:
  static World::Options with_little_memory() {
    World::Options options = with_few_in_memory();
    options.limits.state_bytes_max = 4096;
    return options;
  }
  StepsInLittleMemoryTest() : StepsFixture(with_little_memory()) {}
};

TEST_F(StepsInLittleMemoryTest, ANewJobWaitsForRoomAndOneThatHasBegunGoesOn) {
  add(2);
  const Held begun = take(), fresh = take();
  for (int i = 0; table().bytes() < 4096; ++i)
    ASSERT_EQ(save(begun, step(std::to_string(i), "v")), ErrorCode::kNone);
  run(1);
  EXPECT_EQ(save(fresh, step("first", "v")), ErrorCode::kNotEnoughReplicas);
  EXPECT_EQ(save(begun, step("last", "v")), ErrorCode::kNone);
  say(VerdictKind::kAccept, begun);
  run(5);
  EXPECT_EQ(save(fresh, step("first", "v")), ErrorCode::kNone);
}

TEST(StepsAtAnOldLevel, AreRefusedAndNotOffered) {
  World world({.nodes = 3, .old_brokers = 1});
  ASSERT_TRUE(world.wait_ready());
  world.create_topic("t", 1, 3, {{"queue.enable", "true"}});
  TestClient client = world.client(world.leader("t", 0).value());
  EXPECT_EQ(client.call(kafka::SignalJobRequest{.topic = "t", .offset = 0, .name = "go"}, 0).error_code,
            ErrorCode::kUnsupportedVersion);
  const kafka::TakeJobsRequest take{.group_id = "t",
                                    .topic_id = world.broker(0).shard(0).cluster().topic("t")->id,
                                    .partitions = {0},
                                    .member_id = "m"};
  EXPECT_FALSE(client.call(take, 0).keeps_steps);
}

}  // namespace
}  // namespace kontiki::broker
