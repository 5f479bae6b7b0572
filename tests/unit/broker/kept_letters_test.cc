// A redrive keeps the letters whose ttl is over, and those whose unique id an unfinished job has.

#include "kafka/job_headers.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "kafka/messages/settle_jobs.h"
#include "kafka/messages/take_jobs.h"
#include "model/time_headers.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using testing::ElementsAre;
using testing::HasSubstr;

class KeptLettersTest : public QueuesTest {
 protected:
  KeptLettersTest() {
    set_topic("queue.enable", "true");
    set_topic("queue.dead.letters", kOut);
    set_topic("queue.unique.until", "finished");
  }
  void add_unique(std::string_view id) { send({record(id, kafka::kUniqueIdHeader, id)}); }
  // Returns how many jobs were ready.
  std::size_t reject_all() {
    const Uuid queue = world.broker(leader()).shard(0).cluster().topic("t")->id;
    const kafka::TakeJobsRequest take{.group_id = "t",
                                      .topic_id = queue,
                                      .partitions = {0},
                                      .member_id = fmt::format("m~{}", ++takes_),
                                      .max_records = 10};
    kafka::SettleJobsRequest settle{"t", queue, {}};
    for (const auto& partition : world.client(leader()).call(take, 0).partitions)
      for (const auto& range : partition.acquired_records)
        for (std::int64_t at = range.first_offset; at <= range.last_offset; ++at)
          settle.verdicts.push_back({0, at, range.delivery_count, take.member_id, 3});
    if (!settle.verdicts.empty()) world.client(leader()).call(settle, 0);
    run(2);
    return settle.verdicts.size();
  }
  kafka::RedriveDeadLettersResponse redrive(bool with_expired = false) {
    EXPECT_TRUE(world.wait_leader(kOut, 0));
    const kafka::RedriveDeadLettersRequest request{
        .topic = kOut, .target_topic = "", .passes_followers = true, .with_expired = with_expired};
    auto answer = world.client(*world.leader(kOut, 0)).call(request, 0);
    EXPECT_EQ(answer.error_code, ErrorCode::kNone) << answer.error_message;
    return answer;
  }

 private:
  int takes_ = 0;
};

TEST_F(KeptLettersTest, AJobReturnsWithTheRestOfItsTtlOrStays) {
  send({record("short", kTtlHeader, "10000"), record("long", kTtlHeader, "40000")});
  ASSERT_EQ(reject_all(), 2u);
  run(10);
  const auto first = redrive();
  EXPECT_EQ(first.count, 1);
  EXPECT_THAT(first.expired, ElementsAre(0));
  EXPECT_THAT(moved("t").back(), HasSubstr("long ttl=2"));
  run(60);
  EXPECT_EQ(reject_all(), 0u);
  EXPECT_THAT(redrive().expired, ElementsAre(0, 2));
  EXPECT_EQ(redrive(true).count, 2);
  run(60);
  EXPECT_EQ(reject_all(), 2u);
}

TEST_F(KeptLettersTest, AJobTakesItsIdAgainOrStays) {
  for (const char* id : {"a", "a", "b"}) {
    add_unique(id);
    ASSERT_EQ(reject_all(), 1u);
  }
  add_unique("b");
  const auto answer = redrive();
  EXPECT_EQ(answer.count, 1);
  EXPECT_THAT(answer.kept, ElementsAre(1, 2));
  EXPECT_THAT(answer.why_kept, HasSubstr("unique id"));
  add_unique("a");
  EXPECT_EQ(reject_all(), 2u);
}

TEST_F(KeptLettersTest, AnIdThatCountsForATimeKeepsALetterOnlyForAnUnfinishedJob) {
  set_topic("queue.unique.ms", "30000");
  for (const char* id : {"a", "b"}) add_unique(id);
  ASSERT_EQ(reject_all(), 2u);
  run(30);
  for (const char* id : {"a", "c"}) add_unique(id);
  ASSERT_EQ(reject_all(), 2u);
  add_unique("b");
  const auto answer = redrive();
  EXPECT_EQ(answer.count, 2) << "the first a, and c within its own time";
  EXPECT_THAT(answer.kept, ElementsAre(1, 2));
  run(28);
  add_unique("a");
  EXPECT_EQ(reject_all(), 3u) << "the time of a has begun anew";
}

TEST_F(KeptLettersTest, ATwinThatArrivesDuringTheMoveWins) {
  add_unique("a");
  std::uint64_t number = 0;
  const auto arrive = [&](std::string_view ids) {
    std::vector<NewRecord> jobs;
    for (const char& id : ids) {
      jobs.push_back(record({&id, 1}, kafka::kUniqueIdHeader, {&id, 1}));
      jobs.back().add({kafka::kRedrivesHeader, as_bytes(std::string_view("1"))});
    }
    std::optional<ErrorCode> error;
    host().take_moved(batch_from(jobs, partition::move_stamp(LogId(99), ++number)),
                      [&error](const MoveAnswer& answer) { error = answer.error; });
    EXPECT_TRUE(world.wait([&] { return error.has_value(); }));
    EXPECT_EQ(error, ErrorCode::kNone);
  };
  arrive("a");
  arrive("abb");
  EXPECT_EQ(host().partition().high_watermark(), Offset(2));
  EXPECT_EQ(reject_all(), 2u);
}

}  // namespace
}  // namespace kontiki::broker
