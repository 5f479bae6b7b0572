// AwaitJobs answers when a job ends, and not before.

#include "broker/queue/job_waits.h"

#include "broker/queue/queues.h"
#include "broker/queue/share_host.h"
#include "kafka/messages/await_jobs.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

using kafka::AwaitJobsRequest;
using kafka::ErrorCode;

class JobWaitsTest : public QueuesTest {
 protected:
  JobWaitsTest() : QueuesTest({.nodes = 3, .shards = 1, .seed = 1}) {
    set_topic("queue.enable", "true");
    send({record("first"), record("second")});
    const ShareRequest take{.group = "t", .member = "m", .records_max = 2, .bytes_max = 1U << 20};
    host().share()->take(take, [](ErrorCode, const ShareAnswer&) {});
    run(1);
  }

  void accept(Offset job) {
    share::Verdicts verdicts{.member = "m", .kind = share::VerdictKind::kAccept};
    verdicts.records.push_back({job, 1, {}});
    host().share()->rule("t", verdicts, [](ErrorCode, const std::vector<share::Ruling>&) {});
  }
  static AwaitJobsRequest for_second() { return {.topic = "t", .offsets = {1}, .timeout_ms = 30'000}; }
};

TEST_F(JobWaitsTest, OnlyTheEndOfItsOwnJobAnswersAWait) {
  auto&& client = world.client(leader());
  const std::int32_t id = client.send(for_second(), 0);
  accept(Offset(0));
  ASSERT_FALSE(client.try_receive<AwaitJobsRequest>(id, 0, kSecond));
  accept(Offset(1));
  const auto answer = client.try_receive<AwaitJobsRequest>(id, 0, kSecond / 10);
  ASSERT_TRUE(answer);
  ASSERT_EQ(answer->jobs.size(), 1U);
  EXPECT_EQ(answer->jobs[0].offset, 1);
  EXPECT_EQ(answer->jobs[0].outcome, kafka::ListJobsResponse::Job::kAccepted);
}

TEST_F(JobWaitsTest, AnAcceptanceWithoutAMajorityIsNotReported) {
  const std::size_t old = leader();
  auto&& client = world.client(old);
  const std::int32_t id = client.send(for_second(), 0);
  run(1);
  accept(Offset(1));
  for (std::size_t other = 0; other < world.size(); ++other)
    if (other != old) world.crash(other);
  const auto answer = client.try_receive<AwaitJobsRequest>(id, 0, 10 * kSecond);
  ASSERT_TRUE(answer);
  EXPECT_EQ(answer->error_code, ErrorCode::kNotLeaderOrFollower);
}

TEST_F(JobWaitsTest, AFullShardAnswersAtOnceAndGetsItsRoomBack) {
  ShardContext& shard = world.broker(leader()).shard(0);
  const PartitionHost& led = host();
  for (int round = 0; round < 2; ++round) {
    int refused = 0;
    int expired = 0;
    for (int wait = 0; wait < 33'000; ++wait)
      shard.queues().waits().add(led, {.jobs = {Offset(1)},
                                       .deadline_ms = shard.clock().monotonic_us() / 1000 + 1000,
                                       .done = [&](ErrorCode, const std::vector<Offset>& jobs) {
                                         ++(jobs.empty() ? expired : refused);
                                       }});
    run(2);
    EXPECT_EQ(expired, (16 << 20) / 520);
    EXPECT_EQ(refused, 33'000 - expired);
  }
}

}  // namespace
}  // namespace kontiki::broker
