// The limits of a queue in a cluster: they hold through a leader's death, and wake the workers that wait.

#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class QueueLimitsTest : public QueuesTest {
 protected:
  void limit(const char* setting, const char* value, std::string_view keys) {
    set_topic("queue.enable", "true");
    set_topic(setting, value);
    run(1);
    std::vector<NewRecord> jobs;
    for (std::size_t i = 0; i < keys.size(); ++i)
      jobs.emplace_back(now_ms(), as_bytes(keys.substr(i, 1)), as_bytes("v"));
    send(jobs);
  }
};

TEST_F(QueueLimitsTest, ConcurrencyHoldsThroughALeadersDeathAndAVerdictWakesAWorker) {
  limit("queue.concurrency", "2", "abcd");
  ShareClient a = member("a");
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 1));
  set_topic("queue.concurrency", "3");
  run(1);
  world.crash(leader());
  ShareClient b = member("b");
  EXPECT_EQ(b.get(b.fetch(9, 2'000)), delivered(2, 2));
  ShareClient c = member("c");
  c.client().send(c.fetch(9, 4'000), kShareVersion);
  world.sim().run_for(kSecond / 10);
  EXPECT_EQ(b.acknowledge(1, 2, 2), kafka::ErrorCode::kNone);
  world.sim().run_for(kSecond / 100);
  EXPECT_NE(host().partition().share_groups().find("g")->held_by("c"), nullptr);
}

TEST_F(QueueLimitsTest, ANewLeaderHasNoTokensOfAFastRate) {
  limit("queue.rate", "60/m", std::string(100, 'a'));
  ShareClient a = member("a");
  const auto began_ms = now_ms();
  EXPECT_FALSE(a.get(a.fetch(100)).empty());
  world.crash(leader());
  ShareClient b = member("b");
  const std::size_t next = b.get(b.fetch(100, 5'000)).size();
  EXPECT_GE(next, 1u);
  EXPECT_LE(next, static_cast<std::size_t>(now_ms() - began_ms) / 1000);
}

TEST_F(QueueLimitsTest, ASlowRateOfAKeyGoesOnUnderANewLeader) {
  limit("queue.key.rate", "20/2m", "aaaa");
  ShareClient a = member("a");
  const auto began_ms = now_ms();
  EXPECT_EQ(a.get(a.fetch()), delivered(0, 1));
  EXPECT_EQ(a.acknowledge(1, 0, 1), kafka::ErrorCode::kNone);
  world.crash(leader());
  ShareClient b = member("b");
  EXPECT_EQ(b.get(b.fetch(9, 20'000)), delivered(2, 2));
  EXPECT_THAT(now_ms() - began_ms, testing::AllOf(testing::Ge(6'000), testing::Lt(9'000)));
}

}  // namespace
}  // namespace kontiki::broker
