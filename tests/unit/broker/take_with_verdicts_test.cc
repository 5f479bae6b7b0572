// TakeJobs with verdicts: one commit settles a job and locks the next.

#include "broker/queue/share_host.h"
#include "kafka/messages/take_jobs.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

#include <memory>
#include <set>
#include <utility>

namespace kontiki::broker {
namespace {

class TakeWithVerdictsTest : public QueuesTest {
 protected:
  using Sent = kafka::SettleJobsRequest::Verdict;

  kafka::TakeJobsRequest request_with(std::vector<Sent> verdicts) {
    return {.group_id = "g",
            .topic_id = world.broker(leader()).shard(0).cluster().topic("t")->id,
            .partitions = {0},
            .member_id = fmt::format("m{}", ++takes_),
            .verdicts = std::move(verdicts)};
  }
  static Sent verdict_on(const kafka::TakeJobsRequest& request, const kafka::TakeJobsResponse& response) {
    const auto& range = response.partitions.at(0).acquired_records.at(0);
    return {0, range.first_offset, range.delivery_count, request.member_id};
  }
  Sent take() {
    const auto request = request_with({});
    return verdict_on(request, world.client(leader()).call(request, 0));
  }

 private:
  int takes_ = 0;
};

TEST_F(TakeWithVerdictsTest, OneCommitServesBothFromAnyShardAndAfterTheConnectionHasMoved) {
  constexpr int kRounds = 12;
  produce(2 * kRounds + 1);
  Sent held = take();
  const partition::Partition& at_leader = host().partition();
  for (int connection = 0; connection < 2; ++connection) {
    TestClient client(world.sim(), World::name(leader()), 9092);
    for (int round = 0; round < kRounds; ++round) {
      const Index before = at_leader.applied();
      const auto request = request_with({held});
      const auto sent = client.send(request, 0);
      ASSERT_TRUE(world.sim().run_until([&] { return at_leader.applied() != before; }, kSecond));
      EXPECT_EQ(at_leader.applied() - before, 2);
      const auto response = client.receive<kafka::TakeJobsRequest>(sent, 0);
      EXPECT_EQ(response.results, std::vector<kafka::SettleJobsResponse::Result>(1));
      EXPECT_EQ(verdict_on(request, response).offset, held.offset + 1);
      held = verdict_on(request, response);
    }
  }
}

TEST_F(TakeWithVerdictsTest, TheTakeSeesTheVerdicts) {
  produce(1);
  Sent held = take();
  held.kind = static_cast<std::int8_t>(share::VerdictKind::kRelease);
  held.ms = 0;
  const auto request = request_with({held});
  EXPECT_EQ(verdict_on(request, world.client(leader()).call(request, 0)).delivery_count, 2);
}

TEST_F(TakeWithVerdictsTest, AJobThatWasPutOffReachesEachOfTheWaitingWorkers) {
  produce(1);
  Sent held = take();
  std::vector<std::unique_ptr<TestClient>> workers;
  for (int i = 0; i < 3; ++i)
    workers.push_back(std::make_unique<TestClient>(world.sim(), World::name(leader()), 9092));
  std::set<std::size_t> served;
  for (int round = 0; round < 40; ++round) {
    held.kind = static_cast<std::int8_t>(share::VerdictKind::kGiveBack);
    held.ms = 500;
    ASSERT_TRUE(workers[0]->call(request_with({held}), 0).partitions.empty());
    std::vector<std::pair<kafka::TakeJobsRequest, std::int32_t>> takes;
    for (const auto& worker : workers) {
      auto request = request_with({});
      request.max_wait_ms = 1000;
      takes.emplace_back(request, worker->send(request, 0));
      world.sim().run_for(kSecond / 20);  // so the takes wait in the same order in each round
    }
    std::size_t jobs = 0;
    for (std::size_t i = 0; i < workers.size(); ++i) {
      const auto response = workers[i]->receive<kafka::TakeJobsRequest>(takes[i].second, 0);
      if (response.partitions.empty()) continue;
      held = verdict_on(takes[i].first, response);
      served.insert(i);
      ++jobs;
    }
    ASSERT_EQ(jobs, 1);
  }
  EXPECT_EQ(served.size(), workers.size());
}

TEST_F(TakeWithVerdictsTest, AJobThatWasPutOffComesSoonAlthoughOtherGroupsWaitToo) {
  produce(1);
  Sent held = take();
  auto other = request_with({});
  other.group_id = "other";
  other.lock_ms = 600'000;
  other.max_wait_ms = 1000;
  TestClient neighbour(world.sim(), World::name(leader()), 9092);
  neighbour.call(other, 0);
  TestClient worker(world.sim(), World::name(leader()), 9092);
  for (int round = 0; round < 10; ++round) {
    const auto sent = neighbour.send(other, 0);
    held.kind = static_cast<std::int8_t>(share::VerdictKind::kGiveBack);
    held.ms = 200;
    auto request = request_with({held});
    request.max_wait_ms = 5000;
    const auto before = world.sim().now_us();
    held = verdict_on(request, worker.call(request, 0));
    EXPECT_LT(world.sim().now_us() - before, 2 * kSecond / 5);
    EXPECT_TRUE(neighbour.receive<kafka::TakeJobsRequest>(sent, 0).partitions.empty());
  }
}

TEST_F(TakeWithVerdictsTest, AVerdictIsNotAnsweredBeforeItsCommit) {
  produce(1);
  auto request = request_with({take()});
  request.partitions.clear();  // so the take itself ends at once
  const std::size_t old = leader();
  TestClient client = world.client(old);
  world.cut_off(old);
  EXPECT_EQ(client.call(request, 0).results.at(0).error_code, kafka::ErrorCode::kNotLeaderOrFollower);
}

TEST_F(TakeWithVerdictsTest, ABadVerdictFailsAloneAndATetherHasNone) {
  produce(2);
  auto request = request_with({{5, 0, 1, "m"}, take(), {0, -1, 1, "m"}});
  const auto response = world.client(leader()).call(request, 0);
  using Result = kafka::SettleJobsResponse::Result;
  EXPECT_THAT(response.results, testing::ElementsAre(Result{kafka::ErrorCode::kUnknownTopicOrPartition},
                                                     Result{}, Result{kafka::ErrorCode::kInvalidRequest}));
  EXPECT_EQ(verdict_on(request, response).offset, 1);
  request.action = kafka::TakeJobsRequest::kTether;
  EXPECT_EQ(world.client(leader()).call(request, 0).error_code, kafka::ErrorCode::kInvalidRequest);
}

}  // namespace
}  // namespace kontiki::broker
