// TakeJobs and SettleJobs: workers without a session.

#include "broker/queue/share_host.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka/messages/take_jobs.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class JobsTest : public QueuesTest {
 protected:
  using Kind = share::VerdictKind;
  using Ruling = share::Ruling;
  using Receipt = kafka::SettleJobsRequest::Verdict;
  using Rulings = std::vector<Ruling>;

  kafka::TakeJobsRequest take_of(std::int32_t count = 1, std::int32_t lock_ms = -1) {
    return {.group_id = "g",
            .topic_id = topic_id(),
            .partitions = {0},
            .member_id = fmt::format("m~{}", ++takes_),
            .max_records = count,
            .lock_ms = lock_ms};
  }
  std::vector<Receipt> take(std::int32_t count = 1, std::int32_t lock_ms = -1) {
    const kafka::TakeJobsRequest request = take_of(count, lock_ms);
    taken = world.client(leader()).call(request, 0);
    EXPECT_EQ(taken.error_code, kafka::ErrorCode::kNone);
    std::vector<Receipt> receipts;
    for (const auto& partition : taken.partitions)
      for (const auto& range : partition.acquired_records)
        for (std::int64_t at = range.first_offset; at <= range.last_offset; ++at)
          receipts.push_back({0, at, range.delivery_count, request.member_id});
    return receipts;
  }
  kafka::SettleJobsRequest settle_of(Kind kind, std::vector<Receipt> receipts, std::int32_t ms = -1) {
    for (Receipt& receipt : receipts) {
      receipt.kind = static_cast<std::int8_t>(kind);
      receipt.ms = ms;
    }
    return {"g", topic_id(), std::move(receipts)};
  }
  Rulings say(Kind kind, const std::vector<Receipt>& receipts, std::int32_t ms = -1) {
    Rulings rulings;
    for (const auto& result : world.client(leader()).call(settle_of(kind, receipts, ms), 0).results) {
      EXPECT_EQ(result.error_code, kafka::ErrorCode::kNone);
      rulings.push_back(static_cast<Ruling>(result.ruling));
    }
    return rulings;
  }
  Uuid topic_id() { return world.broker(leader()).shard(0).cluster().topic("t")->id; }
  void kill_leader() {
    world.crash(leader());
    run(2);
  }
  Slice taken_batch() const { return taken.partitions.at(0).records->whole(); }

  kafka::TakeJobsResponse taken;

 private:
  int takes_ = 0;
};

TEST_F(JobsTest, EachVerdictCountsByItself) {
  produce(3);
  const auto first = take(3, 1000);
  run(2);
  const auto second = take();
  ASSERT_EQ(second.at(0).delivery_count, 2);
  std::vector<Ruling> expected(3, Ruling::kDoneLate);
  expected.at(static_cast<std::size_t>(second[0].offset)) = Ruling::kOvertaken;
  EXPECT_EQ(say(Kind::kAccept, first), expected);
  EXPECT_EQ(say(Kind::kAccept, second), Rulings{Ruling::kDone});
  EXPECT_EQ(host().share_progress("g")->lag, 0);
}

TEST_F(JobsTest, AVerdictIsNeverDoneOnceAnotherTakeHasGotTheJob) {
  produce(1);
  const auto slow = take(1, 0);
  run(1);
  const auto other = take(1, 0);
  run(1);
  EXPECT_EQ(say(Kind::kAccept, slow), Rulings{Ruling::kOvertaken}) << "though nobody holds it now";
  EXPECT_EQ(say(Kind::kAccept, other), Rulings{Ruling::kDoneLate});
  EXPECT_EQ(say(Kind::kAccept, slow), Rulings{Ruling::kClosed});
  EXPECT_EQ(say(Kind::kExtend, slow), Rulings{Ruling::kClosed});
}

TEST_F(JobsTest, AVerdictAfterTheLockOfTheLastTryLeavesTheDeadLetter) {
  use_dead_letters();
  set("share.delivery.count.limit", "2");
  produce(1);
  say(Kind::kRelease, take(), 0);
  const auto last = take(1, 0);
  run(2);
  EXPECT_EQ(say(Kind::kAccept, last), Rulings{Ruling::kClosed});
  EXPECT_THAT(moved(), testing::SizeIs(1));
}

TEST_F(JobsTest, TheNextLeaderKnowsARepeatedVerdict) {
  produce(2);
  const auto accepted = take(), released = take();
  EXPECT_EQ(say(Kind::kAccept, accepted), Rulings{Ruling::kDone});
  EXPECT_EQ(say(Kind::kRelease, released), Rulings{Ruling::kDone});
  kill_leader();
  EXPECT_EQ(say(Kind::kAccept, released), Rulings{Ruling::kClosed}) << "a release spends its receipt";
  const auto again = take();
  EXPECT_EQ(say(Kind::kAccept, accepted), Rulings{Ruling::kRepeated});
  EXPECT_EQ(say(Kind::kRelease, released), Rulings{Ruling::kRepeated});
  EXPECT_EQ(say(Kind::kReject, accepted), Rulings{Ruling::kClosed});
  EXPECT_EQ(say(Kind::kAccept, again), Rulings{Ruling::kDone}) << "the repeated release has left it alone";
}

TEST_F(JobsTest, ALeaderThatWasReplacedCallsNoVerdictAConflict) {
  produce(2);
  take();
  const std::size_t old = leader();
  const auto request = settle_of(Kind::kAccept, {{0, 1, 1, "of-the-next-leader"}});
  TestClient client = world.client(old);
  world.cut_off(old);
  EXPECT_EQ(client.call(request, 0).results.at(0).error_code, kafka::ErrorCode::kNotLeaderOrFollower);
}

TEST_F(JobsTest, AnExtensionOutlastsTheLeader) {
  produce(1);
  const auto held = take(1, 1000);
  EXPECT_EQ(taken.lock_ms, 1000);
  EXPECT_EQ(say(Kind::kExtend, held, 60'000), Rulings{Ruling::kDone});
  kill_leader();
  run(50);
  EXPECT_THAT(take(), testing::IsEmpty());
  run(15);
  EXPECT_EQ(take().at(0).delivery_count, 2);
}

TEST_F(JobsTest, AReleaseNamesItsWaitAndAJobThatIsGivenBackCostsNoTry) {
  produce(1);
  for (int i = 0; i < 7; ++i) {
    const auto held = take();
    ASSERT_EQ(held.at(0).delivery_count, 1);
    EXPECT_EQ(say(Kind::kGiveBack, held), Rulings{Ruling::kDone});
  }
  EXPECT_EQ(say(Kind::kRelease, take(), 20'000), Rulings{Ruling::kDone});
  run(19);
  EXPECT_THAT(take(), testing::IsEmpty());
  run(2);
  EXPECT_EQ(take().at(0).delivery_count, 2);
}

TEST_F(JobsTest, TheLastTryAndARejectionCarryTheirReasons) {
  use_dead_letters();
  set("share.delivery.count.limit", "2");
  produce(2);
  auto rejected = take();
  rejected.at(0).reason = "no such user";
  say(Kind::kReject, rejected);
  for (const char* reason : {"first failure", "second failure"}) {
    auto failed = take();
    failed.at(0).reason = reason;
    say(Kind::kRelease, failed, 0);
  }
  run(2);
  EXPECT_THAT(moved(),
              testing::ElementsAre(testing::HasSubstr("no such user"), testing::HasSubstr("second failure")));
}

TEST_F(JobsTest, AWatchAcquiresNothingAndEndsWhenAJobIsReady) {
  produce(1);
  const auto held = take();
  auto watch = take_of();
  watch.action = kafka::TakeJobsRequest::kWatch;
  watch.max_wait_ms = 20'000;
  TestClient client = world.client(leader());
  const std::int32_t asked = client.send(watch, 0);
  run(1);
  EXPECT_EQ(client.answers(), 0u);
  say(Kind::kRelease, held);
  const auto answer = client.try_receive<kafka::TakeJobsRequest>(asked, 0, kSecond / 10);
  ASSERT_TRUE(answer);
  EXPECT_TRUE(answer->has_jobs);
  EXPECT_EQ(take().at(0).delivery_count, 2);
}

TEST_F(JobsTest, AWaitOfAMonthOutlastsTheLeaderAndItsSnapshot) {
  constexpr std::int64_t kMonthMs = 30 * std::int64_t{86'400'000};
  produce(1);
  std::vector<Receipt> held = take();
  held.at(0).long_ms = kafka::SettleJobsRequest::kWaitMsMax + 1;
  EXPECT_EQ(
      world.client(leader()).call(settle_of(Kind::kGiveBack, held, INT32_MAX), 0).results.at(0).error_code,
      kafka::ErrorCode::kInvalidRequest);
  held.at(0).long_ms = kMonthMs;
  EXPECT_EQ(say(Kind::kGiveBack, held, INT32_MAX), Rulings{Ruling::kDone});
  kill_leader();
  const share::Window& window = *host().partition().share_groups().find("g");
  EXPECT_GT(window.find(Offset(0))->second.ends_ms, now_ms() + kMonthMs - 60'000);
  EXPECT_THAT(take(), testing::IsEmpty());
  ByteWriter out;
  window.write(out, share::Form::kLong);
  ByteReader in(out.bytes());
  share::Window read;
  ASSERT_TRUE(read.read(in, share::Form::kLong));
  EXPECT_EQ(read.find(Offset(0))->second.lock_ms, kMonthMs);
}

TEST_F(JobsTest, ATakeThatWaitsGetsItsJobInTheJobsOwnCommit) {
  auto request = take_of(1, 2'000);
  request.max_wait_ms = 20'000;
  TestClient client = world.client(leader());
  const std::int32_t asked = client.send(request, 0);
  run(1);
  const Index before = host().partition().applied();
  host().produce(batch_of({"x", "y"}), INT64_MAX, [](const ProduceResult&) {});
  EXPECT_EQ(host().replica()->core().last_index(), before + 2) << "the batch and its acquisition";
  const auto answer = client.receive<kafka::TakeJobsRequest>(asked, 0);
  EXPECT_EQ(host().partition().applied(), before + 2) << "the answer waits for the commit";
  EXPECT_THAT(answer.partitions.at(0).acquired_records,
              testing::ElementsAre(kafka::ShareFetchResponse::AcquiredRecords{0, 0, 1}));
  EXPECT_THAT(take(2), testing::ElementsAre(testing::Field(&Receipt::offset, 1)));
  run(3);
  EXPECT_EQ(take().at(0).delivery_count, 2) << "the lock has lasted as long as the take said";
}

TEST_F(JobsTest, ATakeWithoutSlotsAnswersAtOnceIfTheNextJobNeedsOne) {
  produce(3);
  say(Kind::kRelease, take(), 0);
  auto request = take_of(0);
  request.prefetch = 5;
  request.max_wait_ms = 20'000;
  const auto expect_no_jobs = [&] {
    const std::int64_t before_us = world.sim().now_us();
    const auto answer = world.client(leader()).call(request, 0);
    EXPECT_LT(world.sim().now_us() - before_us, kSecond);
    EXPECT_THAT(answer.partitions, testing::IsEmpty());
    EXPECT_TRUE(answer.needs_slot);
    EXPECT_FALSE(answer.has_jobs) << "its client would ask again";
  };
  expect_no_jobs();
  EXPECT_EQ(take().at(0).delivery_count, 2);
  EXPECT_TRUE(taken.allows_prefetch);
  set("share.delivery.count.limit", "2");
  expect_no_jobs();
  set("share.delivery.count.limit", "3");
  EXPECT_THAT(world.client(leader()).call(request, 0).partitions.at(0).acquired_records,
              testing::ElementsAre(kafka::ShareFetchResponse::AcquiredRecords{1, 2, 1}));
  for (const std::int32_t prefetch : {0, -1}) {
    request.prefetch = prefetch;
    EXPECT_EQ(world.client(leader()).call(request, 0).error_code, kafka::ErrorCode::kInvalidRequest);
  }
}

TEST_F(JobsTest, ATakeThatWaitsGetsTheLockTimeOfTheMoment) {
  auto request = take_of();
  request.max_wait_ms = 20'000;
  TestClient client = world.client(leader());
  const std::int32_t asked = client.send(request, 0);
  run(1);
  set("share.record.lock.duration.ms", "50000");
  produce(1);
  EXPECT_EQ(client.receive<kafka::TakeJobsRequest>(asked, 0).lock_ms, 50'000);
  run(40);
  EXPECT_THAT(take(), testing::IsEmpty());
}

TEST_F(JobsTest, ATakeWhoseClientHasLeftLocksNoLaterJob) {
  for (int round = 0; round < 4; ++round) {  // the connections lie on all shards
    auto request = take_of();
    request.max_wait_ms = 20'000;
    TestClient client = world.client(leader());
    client.send(request, 0);
    run(1);
    client.close();
    run(1);
    const Index before = host().replica()->core().last_index();
    host().produce(batch_of({"x"}), INT64_MAX, [](const ProduceResult&) {});
    run(1);
    EXPECT_EQ(host().replica()->core().last_index(), before + 1) << round;
    say(Kind::kAccept, take());
  }
}

TEST_F(JobsTest, ATakeWhoseClientHasLeftWhileItWaitedCostsNoTry) {
  for (int round = 0; round < 4; ++round) {  // the connections lie on all shards
    auto request = take_of();
    request.max_wait_ms = 20'000;
    TestClient client = world.client(leader());
    client.send(request, 0);
    run(1);
    client.close();
    run(1);
    produce(1);
    run(1);
    const auto job = take();
    EXPECT_THAT(job, testing::ElementsAre(testing::Field(&Receipt::delivery_count, 1))) << round;
    say(Kind::kAccept, job);
  }
}

TEST_F(JobsTest, ATakeWhoseClientHasLeftCostsNoTryIfItsTimeEndsDuringTheCommit) {
  for (std::int64_t early_us = -500; early_us < 3'000; early_us += 250) {
    auto request = take_of();
    request.max_wait_ms = 100;
    TestClient client = world.client(leader());
    client.send(request, 0);
    world.sim().run_for(50'000);
    client.close();
    world.sim().run_for(50'000 - early_us);
    host().produce(batch_of({"x"}), INT64_MAX, [](const ProduceResult&) {});
    run(1);
    const auto job = take();
    ASSERT_THAT(job, testing::ElementsAre(testing::Field(&Receipt::delivery_count, 1))) << early_us;
    say(Kind::kAccept, job);
  }
}

TEST_F(JobsTest, OnlyATetherEndsLocksWithItsConnection) {
  produce(2);
  EXPECT_THAT(take(), testing::SizeIs(1));
  EXPECT_THAT(take(), testing::SizeIs(1));
  EXPECT_THAT(take(), testing::IsEmpty()) << "the connections of the takes are closed";
  EXPECT_EQ(host().share()->members().session_count(), 0u);
  auto tether = take_of();
  tether.action = kafka::TakeJobsRequest::kTether;
  tether.member_id = "m";
  TestClient client = world.client(leader());
  for (int i = 0; i < 2; ++i) EXPECT_EQ(client.call(tether, 0).error_code, kafka::ErrorCode::kNone);
  EXPECT_THAT(take(), testing::IsEmpty());
  client.close();
  run(1);
  EXPECT_THAT(take(2), testing::SizeIs(2));
}

TEST_F(JobsTest, AWorkerIsSentOnlyItsOwnRecords) {
  std::vector<std::string> values;
  for (int i = 0; i < 200; ++i) values.push_back(fmt::format("{:0100}", i * 7919));
  const Slice plain = batch_of(values);
  const RecordBatchView view = *RecordBatchView::parse(plain.bytes());
  try_send(with_records(view, kafka::compress(Codec::kZstd, view.records())->bytes(), 200, Codec::kZstd));
  try_send(plain);
  for (const std::int64_t base : {0, 200}) {
    take(5);
    take(2);
    kafka::FetchResponse::Partition got;
    got.records = kafka::Pieces(taken_batch());
    EXPECT_THAT(records_of(got),
                testing::ElementsAre(std::pair(base + 5, values[5]), std::pair(base + 6, values[6])));
    EXPECT_LE(taken_batch().size(), RecordBatchView::kHeaderBytes + 300);
    EXPECT_THAT(take(193), testing::SizeIs(193));
    EXPECT_LE(taken_batch().size(), base == 0 ? plain.size() / 2 : plain.size())
        << "never more than is stored";
  }
  try_send(plain);
  ShareClient a = member("a");
  const auto fetched = a.client().call(a.fetch(1), kShareVersion);
  EXPECT_LE(fetched.responses.at(0).partitions.at(0).records->size(), RecordBatchView::kHeaderBytes + 150);
}

TEST_F(JobsTest, AMemberWaitsForItsLeastBytesUntilItsTimeIsUp) {
  ShareClient a = member("a");
  a.get(a.fetch());
  for (const int records : {1, 200}) {
    produce(1);
    auto request = a.fetch(500, 3000);
    request.min_bytes = 1000;
    const std::int32_t asked = a.client().send(request, kShareVersion);
    run(1);
    EXPECT_EQ(a.client().answers(), 0u);
    produce(records);
    run(1);
    EXPECT_EQ(a.client().answers(), records == 1 ? 0u : 1u);
    EXPECT_THAT(ShareClient::offsets_of(a.client().receive<kafka::ShareFetchRequest>(asked, kShareVersion)),
                testing::SizeIs(1 + records));
  }
}

TEST_F(JobsTest, BadRequestsAreRefused) {
  const auto error_of = [&](auto change) {
    auto request = take_of();
    change(request);
    return world.client(leader()).call(request, 0).error_code;
  };
  using enum kafka::ErrorCode;
  EXPECT_EQ(error_of([](auto& request) { request.may_begin = false; }), kGroupIdNotFound);
  EXPECT_EQ(error_of([](auto& request) { request.partitions = {0, 0}; }), kInvalidRequest);
  EXPECT_EQ(error_of([](auto& request) { request.lock_ms = -2; }), kInvalidRequest);
  EXPECT_EQ(error_of([](auto& request) { request.member_id = ""; }), kInvalidRequest);
  EXPECT_EQ(error_of([](auto& request) { request.topic_id = {}; }), kUnknownTopicId);
  produce(1);
  const Receipt good = take().at(0);
  const auto request =
      settle_of(Kind::kAccept, {{0, -1, 1, "m"}, {7, 0, 1, "m"}, {0, 0, 0, "m"}, good, good});
  using Result = kafka::SettleJobsResponse::Result;
  EXPECT_THAT(world.client(leader()).call(request, 0).results,
              testing::ElementsAre(Result{kInvalidRequest}, Result{kUnknownTopicOrPartition},
                                   Result{kInvalidRequest}, Result{}, Result{}));
}

}  // namespace
}  // namespace kontiki::broker
