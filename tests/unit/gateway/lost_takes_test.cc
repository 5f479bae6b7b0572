// The answer to a take gets lost at every moment. Each job still comes with its first try, and before the backlog.
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "unit/gateway/gateway_fixture.h"

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

namespace kontiki::gateway {
namespace {

class LostTakesTest : public GatewayTest {
 protected:
  static constexpr const char* kTake = "POST /queues/q/q/take?lock=1h&wait=5s";

  void SetUp() override {
    start();
    ASSERT_THAT(ask("POST /api/queues", R"({"name":"q"})"), ::testing::HasSubstr("200 OK"));
  }
  broker::PartitionHost& host(int id) {
    return *brokers_[id]->shard(0).host(brokers_[0]->shard(0).cluster().topic("q")->partitions.at(0).log_id);
  }
  void hand_over_to(int next) {
    for (int id = 0; id < 3; ++id)
      if (id != next && host(id).leads()) host(id).replica()->transfer_leader(NodeId(next));
  }
  void start_again(int id) {
    brokers_[id].reset();
    world_.run_for(15 * sim::kSecond);
    machine(id).start();
    start_broker(id);
  }
  // Adds the values of the take's jobs. They stay locked, so a job that is wrongly given back would come twice.
  void collect(const Asked& take, std::vector<std::string>& values) {
    if (finish(take).contains("503 Service")) return;
    const json::value answer = records::parse_json(take.body()).value();
    for (const json::value& job : answer.at("messages").as_array()) {
      EXPECT_EQ(job.at("delivery_count"), 1);
      values.emplace_back(job.at("value").as_string());
    }
  }
  void at_every_moment(const std::function<void()>& fault) {
    for (int us = 0; us < 5000 && !HasFailure(); us += 200) {
      SCOPED_TRACE(fmt::format("{} us into the take", us));
      hand_over_to(leader_);
      world_.run_for(sim::kSecond);
      ask("POST /topics/q", R"({"records":[{"value":"a"},{"value":"b"},{"value":"backlog"}]})");
      const auto take = begin(kTake);
      world_.run_for(us);
      fault();
      std::vector<std::string> values;
      collect(*take, values);
      world_.run_for(3 * sim::kSecond);
      for (int i = 0; i < 3; ++i) collect(*begin(kTake), values);
      ASSERT_THAT(values, ::testing::UnorderedElementsAre("a", "b", "backlog"));
      EXPECT_EQ(values.back(), "backlog");
    }
  }

  int leader_ = 1;  // when a fault begins
};

TEST_F(LostTakesTest, TheLeaderIsKilled) {
  at_every_moment([&] {
    machine(1).crash();
    start_again(1);
  });
}

TEST_F(LostTakesTest, TheLeaderLosesPower) {
  at_every_moment([&] {
    machine(1).power_off();
    start_again(1);
  });
}

TEST_F(LostTakesTest, TheLeaderHandsOver) {
  at_every_moment([&] { hand_over_to(2); });
}

TEST_F(LostTakesTest, TheLeaderIsPausedAndReplaced) {
  at_every_moment([&] {
    machine(1).pause();
    world_.run_for(2 * sim::kSecond);
    machine(1).resume();
  });
}

// The leader answers with an error, and its entry is committed later.
TEST_F(LostTakesTest, TheLeaderStepsDownWhileItsFollowersArePaused) {
  leader_ = 0;
  at_every_moment([&] {
    for (const int id : {1, 2}) machine(id).pause();
    world_.run_for(5 * sim::kSecond);
    for (const int id : {1, 2}) machine(id).resume();
  });
}

TEST_F(LostTakesTest, TheMajorityIsAwayForLongerThanTheTakeLasts) {
  at_every_moment([&] {
    machine(1).crash();
    machine(2).crash();
    start_again(1);
    start_again(2);
  });
}

TEST_F(LostTakesTest, AGatewayThatStopsAnswersItsTakeAndBeginsNoOther) {
  ask("POST /topics/q", R"({"records":[{"value":"a"},{"value":"b"}]})");
  for (int id = 0; id < 3; ++id) machine(id).disk().hold_syncs();
  const auto take = begin(kTake);
  world_.run_for(sim::kSecond / 10);
  bool has_stopped = false;
  gateway_->stop(*server_, [&] { has_stopped = true; });
  world_.run_for(sim::kSecond / 10);
  EXPECT_FALSE(has_stopped);
  for (int id = 0; id < 3; ++id) machine(id).disk().release_syncs();
  EXPECT_TRUE(world_.run_until([&] { return has_stopped; }, sim::kSecond));
  finish(*take);
  const std::string receipt(
      records::parse_json(take->body()).value().at_pointer("/messages/0/receipt").as_string());
  const std::string refused = ask("POST /queues/q/q/next?accept=" + receipt);
  for (const char* part : {"503 Service", "is stopping", R"("done":1)"})
    EXPECT_THAT(refused, ::testing::HasSubstr(part));
}

}  // namespace
}  // namespace kontiki::gateway
