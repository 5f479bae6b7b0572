// Which job a worker gets in a cluster: order by key, delays in the queue itself, and a ttl without a worker.

#include "broker/queue/share_host.h"
#include "kafka/job_headers.h"
#include "kafka/messages/cancel_delayed.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Pair;
using testing::StartsWith;

class JobOrderTest : public QueuesTest {
 protected:
  static constexpr const char* kYear = "31536000000";
  static constexpr std::int64_t kYearMs = 31'536'000'000;

  void make_queue() {
    set_topic("queue.enable", "true");
    run(1);
  }
  NewRecord job(std::optional<std::string_view> key, std::string_view header = {},
                std::string_view text = {}) {
    NewRecord made(now_ms(), key ? std::optional(as_bytes(*key)) : std::nullopt, as_bytes("v"));
    if (!header.empty()) made.add({header, as_bytes(text)});
    return made;
  }
  share::Backlog backlog() { return host().share()->backlog("t"); }
  // Sends 3 MB of records without a delay, and waits for two passes of retention. That keeps blocks of 64 offsets.
  void send_many() {
    const std::string value(20'000, 'x');
    for (int batch = 0; batch < 14; ++batch) {
      std::vector<NewRecord> records;
      for (int i = 0; i < 10; ++i)
        records.emplace_back(now_ms(), as_bytes(std::to_string(10 * batch + i)), as_bytes(value));
      send(records);
    }
    run(600);
  }
};

// The queue has jobs that an early release has set aside.
using SetAsideTest = JobOrderTest;

TEST_F(JobOrderTest, AKeyWaitsThroughABackOffADeadLetterAndALeadersDeath) {
  use_dead_letters();
  set("share.ordered", "true");
  set("share.release.backoff.mode", "fixed");
  send({job("a"), job("a"), job("b"), job(std::nullopt), job(std::nullopt), job("a")});
  ShareClient a = member("a");
  EXPECT_THAT(a.get(a.fetch()), ElementsAre(Pair(0, 1), Pair(2, 1), Pair(3, 1), Pair(4, 1)));
  EXPECT_EQ(a.acknowledge(1, 2, 4), ErrorCode::kNone);
  EXPECT_THAT(a.get(a.fetch_and(2, 0, 0)), IsEmpty());
  world.crash(leader());
  ShareClient b = member("b");
  EXPECT_EQ(b.get(b.fetch(9, 5'000)), delivered(0, 0, 2));
  EXPECT_EQ(host().share()->backlog("g").blocking_key, "a");
  EXPECT_THAT(b.get(b.fetch_and(3, 0, 0)), IsEmpty());
  EXPECT_EQ(b.get(b.fetch(9, 5'000)), delivered(1, 1));
  EXPECT_EQ(b.get(b.fetch_and(1, 1, 1)), delivered(5, 5));
}

TEST_F(JobOrderTest, AWaitingWorkerGetsNoJobOfABusyKeyUntilThatIsFree) {
  set("share.ordered", "true");
  send({job("a")});
  ShareClient a = member("a"), b = member("b");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 0));
  b.client().send(b.fetch(9, 4'000), kShareVersion);
  world.sim().run_for(kSecond / 10);
  send({job("a")});
  world.sim().run_for(kSecond / 10);
  EXPECT_EQ(host().partition().share_groups().find("g")->acquired_records(), 1);
  EXPECT_EQ(a.acknowledge(1, 0, 0), ErrorCode::kNone);
  world.sim().run_for(kSecond / 100);
  EXPECT_NE(host().partition().share_groups().find("g")->held_by("b"), nullptr);
}

TEST_F(JobOrderTest, AShortDelayWaitsInPlaceAndCountsFromTheArrival) {
  make_queue();
  NewRecord late(now_ms() - 50'000, std::nullopt, as_bytes("v"));
  late.add({kDelay, as_bytes("20000")});
  const std::int64_t sent_ms = now_ms();
  send({late, job("a")});
  EXPECT_EQ(backlog().delayed, 1);
  world.crash(leader());
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(9, 2'000)), delivered(1, 1));
  EXPECT_EQ(a.get(a.fetch(9, 25'000)), delivered(0, 0));
  EXPECT_THAT(now_ms() - sent_ms, testing::AllOf(testing::Ge(20'000), testing::Lt(20'200)));
  EXPECT_EQ(host().partition().high_watermark(), Offset(2));
}

TEST_F(JobOrderTest, AClockThatIsAheadMakesAShortDelayNeitherEarlyNorEndless) {
  constexpr std::int64_t kOneDayMs = 86'400'000;
  make_queue();
  send({job("a", kDelay, "20000")});
  auto& clock = world.node(leader()).clock();
  clock.jump_wall_ms(kOneDayMs);
  send({job("b", kDelay, "10000")});
  ShareClient a = member("a");
  EXPECT_THAT(a.get(a.fetch(9, 3'000)), IsEmpty());
  clock.jump_wall_ms(-kOneDayMs);
  EXPECT_EQ(a.get(a.fetch(9, 8'000)), delivered(1, 1));
  EXPECT_EQ(a.acknowledge(1, 1, 1), ErrorCode::kNone);
  EXPECT_EQ(a.get(a.fetch(9, 11'000)), delivered(0, 0));
}

TEST_F(SetAsideTest, ALongDelayIsSetAsideAndComesBackOnceForEachGroup) {
  const std::int64_t due_ms = now_ms() + 100'000;
  send({job(std::nullopt, kDelay, "100000"), job("a")});
  set_aside(0, 0, due_ms);
  make_queue();
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(9, 2'000)), delivered(1, 1));
  EXPECT_EQ(a.acknowledge(1, 1, 1), ErrorCode::kNone);
  run(1);
  EXPECT_EQ(host().share_progress("g")->lag, 0);
  EXPECT_EQ(backlog().delayed_elsewhere, 1);
  world.crash(leader());
  run(90);
  ShareClient b = member("b");
  EXPECT_THAT(b.get(b.fetch()), IsEmpty());
  const auto asked = b.client().send(b.fetch(9, 15'000), kShareVersion);
  ASSERT_TRUE(world.wait([&] { return host().partition().high_watermark() > Offset(2); }));
  world.sim().run_for(kSecond / 10);
  ASSERT_EQ(host().partition().high_watermark(), Offset(3)) << "the copy is not copied again";
  EXPECT_EQ(ShareClient::offsets_of(b.client().receive<kafka::ShareFetchRequest>(asked, kShareVersion)),
            delivered(2, 2));
  run(200);
  EXPECT_EQ(host().partition().high_watermark(), Offset(3));
  EXPECT_EQ(host().share_progress("t")->lag, 2);
}

// The request comes before the schedule is proposed.
TEST_F(JobOrderTest, ALongDelayStaysUnfinishedWhileItsTopicBecomesAQueue) {
  send({job("a", kDelay, kYear)});
  PartitionHost& at = host();
  kafka::IncrementalAlterConfigsRequest enable;
  enable.resources.push_back({2, "t", {{"queue.enable", 0, "true"}}});
  TestClient client = world.client(0);
  client.send(enable, 1);
  ASSERT_TRUE(world.wait([&] { return at.queue_settings().delays_jobs(); }));
  ASSERT_FALSE(at.partition().moves().keeps_jobs_in_place());
  at.share()->serve({.group = "t", .member = "m", .records_max = 1, .bytes_max = 1024},
                    [](ErrorCode, const ShareAnswer&) {});
  run(1);
  EXPECT_TRUE(at.partition().moves().keeps_jobs_in_place());
  EXPECT_EQ(at.share_start("t"), Offset(0));
}

TEST_F(SetAsideTest, AJobThatIsSetAsideIsCancelled) {
  std::vector<NewRecord> jobs{job("a", kDelay, kYear), job("a")};
  for (NewRecord& one : jobs) one.add({"x-opt-delivery-id", as_bytes("id")});
  send(jobs);
  set_aside(0, 0, now_ms() + kYearMs);
  make_queue();
  const auto answer = world.client(leader()).call(
      kafka::CancelDelayedRequest{.topic = "t", .id = Slice::copy_of(std::string_view("id"))}, 0);
  EXPECT_EQ(std::pair(answer.error_code, answer.cancelled), std::pair(ErrorCode::kNone, 1));
  EXPECT_EQ(backlog().delayed_elsewhere, 0);
}

TEST_F(JobOrderTest, ACompactedTopicCarriesARecordThatWaitsForAYear) {
  set_topic("cleanup.policy", "compact,delete");
  set_topic("delivery.topic", kOut);
  set_topic("retention.ms", "1000");
  send({job("a", kDelay, kYear)});
  send_many();
  EXPECT_GT(host().log_start(), Offset(100));
  EXPECT_EQ(host().partition().high_watermark(), Offset(142));
  EXPECT_EQ(host().partition().moves().waiting().size(), 1U);
  EXPECT_EQ(host(kOut).partition().high_watermark(), Offset(140));
}

TEST_F(SetAsideTest, OneCancellationFindsAJobThatIsSetAsideAndOneInItsPlace) {
  NewRecord delayed = job(std::nullopt, kDelay, kYear);
  delayed.add({"x-opt-delivery-id", as_bytes("id")});
  send({delayed});
  set_aside(0, 0, now_ms() + kYearMs);
  make_queue();
  send({delayed});
  restart_all();
  run(10);
  EXPECT_EQ(host().partition().moves().waiting().size(), 1U);
  const auto answer = world.client(leader()).call(
      kafka::CancelDelayedRequest{.topic = "t", .id = Slice::copy_of(std::string_view("id"))}, 0);
  EXPECT_EQ(std::pair(answer.error_code, answer.cancelled), std::pair(ErrorCode::kNone, 2));
}

TEST_F(SetAsideTest, NeitherAHotKeyNorManyWaitingJobsHoldUpTheJobBehindThem) {
  send(std::vector(21'000, job("hot")));
  send(std::vector(17'000, job("far", kDelay, kYear)));
  send({job("other")});
  set_aside(21'000, 37'999, now_ms() + kYearMs);
  make_queue();
  set_topic("queue.ordered", "true");
  run(1);
  const share::Backlog counts = backlog();
  EXPECT_EQ(std::pair(counts.blocking_key, counts.blocking_jobs),
            std::pair(std::string("hot"), std::int64_t{20'999}));
  EXPECT_EQ(std::pair(counts.delayed_elsewhere, counts.delayed),
            std::pair(std::int64_t{17'000}, std::int64_t{0}));
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch(9, 1'000)), delivered(0, 0));
  EXPECT_EQ(a.get(a.fetch(9, 1'000)), delivered(38'000, 38'000));
}

TEST_F(JobOrderTest, AJobThatWasSentBackToAnotherGroupIsFinishedWithoutADelivery) {
  ShareClient a = member("a");
  for (const std::int64_t base : {0, 3}) {
    const std::vector jobs{job("a", kafka::kRedriveGroupHeader, "other"),
                           job("b", kafka::kRedriveGroupHeader, "g"),
                           job("c", kafka::kRedriveGroupHeader, "other")};
    host().take_moved(
        batch_from(jobs, partition::move_stamp(LogId(999), static_cast<std::uint64_t>(base) + 1)),
        [](MoveAnswer) {});
    EXPECT_EQ(a.get(a.fetch(9, 1'000)), delivered(base + 1, base + 1));
    EXPECT_EQ(a.acknowledge(1, base + 1, base + 1), ErrorCode::kNone);
    run(1);
    EXPECT_EQ(host().share_start("g"), Offset(base + 3));
    set("share.ordered", "true");  // the group has an index from now on
  }
}

TEST_F(JobOrderTest, ATtlEndsWithoutAWorker) {
  make_queue();
  set_topic("record.ttl.enable", "true", "dlq.t");
  send({job("a"), job("b", "ttl", "500"), job("c", "ttl", "60000")});
  run(5);
  EXPECT_EQ(host("dlq.t").share_start("kontiki-dlq.dlq.t"), Offset(0)) << "the letter does not expire";
  EXPECT_THAT(moved("dlq.t"), ElementsAre(StartsWith("v ttl=500 ")));
  EXPECT_EQ(host().share_progress("t")->lag, 2);
}

TEST_F(JobOrderTest, ADelayThatLooksLikeAMistakeIsRefused) {
  make_queue();
  const auto refusal = [&](const char* header, std::string_view value) {
    const auto answer = try_send(batch_from(std::vector{job("a", header, value)}));
    EXPECT_EQ(answer.error_code, ErrorCode::kInvalidRecord) << value;
    EXPECT_THAT(answer.error_message.value_or(""), HasSubstr(header));
    return answer.error_message.value_or("");
  };
  EXPECT_THAT(refusal(kDelay, "2000\n"), HasSubstr("line end"));
  EXPECT_THAT(refusal(kDelay, "-5"), HasSubstr("negative"));
  EXPECT_THAT(refusal(kDelay, "\xff\xff\xff\xfb"), HasSubstr("negative"));
  EXPECT_THAT(refusal(kDelay, std::to_string(now_ms())), HasSubstr(kTime));
  EXPECT_THAT(refusal(kTime, std::to_string(now_ms() / 1000)), HasSubstr("looks like seconds"));
  EXPECT_THAT(refusal(kTime, "60000"), HasSubstr(kDelay));
  EXPECT_THAT(refusal("ttl", "5s"), HasSubstr("milliseconds"));
}

}  // namespace
}  // namespace kontiki::broker
