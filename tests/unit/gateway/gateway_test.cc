// The gateway of a real broker in the simulator, so that faults come at every moment and the sanitizers see each task.
#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"
#include "gateway/admin/history.h"
#include "sasl/crypto.h"
#include "sasl/scram.h"
#include "unit/gateway/gateway_fixture.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <set>
#include <string>

namespace kontiki::gateway {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

TEST_F(GatewayTest, EachAcknowledgedMessageStandsOnceWhenALeaderDiesAtAnyMoment) {
  start();
  const auto listener = begin("GET /topics/t/messages?follow=true&from=beginning");
  constexpr int kRounds = 16;
  for (int round = 0; round < kRounds; ++round) {
    const auto asked = begin("POST /topics/t", to_all_partitions(round));
    world_.run_for(500 * round);
    const int victim = 1 + round % 2;
    machine(victim).crash();
    brokers_[victim].reset();
    EXPECT_THAT(finish(*asked), HasSubstr("200 OK"));
    machine(victim).start();
    start_broker(victim);
    world_.run_for(45 * sim::kSecond);  // it leads its partition again
  }
  const std::string all = ask("GET /topics/t/messages");
  for (int round = 0; round < kRounds; ++round) {
    EXPECT_EQ(count(all, fmt::format("<{}>", round)), 3u) << round;
    EXPECT_EQ(count(listener->answer, fmt::format("<{}>", round)), 3u) << round;
  }
}

TEST_F(GatewayTest, RulesHoldAtTheLeadersOfAllBrokers) {
  users_ = broker::GivenUsers{{"admin", sasl::credentials_of("secret")}};
  start();
  EXPECT_THAT(ask("PUT /api/user?name=alice", R"({"password":"a"})"), HasSubstr("200 OK"));
  EXPECT_THAT(ask("POST /api/rules",
                  R"({"user":"alice","operation":"describe","resource":"topic","name":"t","allow":true})"),
              HasSubstr("200 OK"));
  login_ = "alice:a";
  for (int partition = 0; partition < 3; ++partition)
    EXPECT_THAT(ask(fmt::format("GET /topics/t/messages?partition={}", partition)),
                HasSubstr("403 Forbidden"));
}

TEST_F(GatewayTest, KeepsAnHourOfLoadAndLagAndAnIdleConsumerLeavesItsGroup) {
  start();
  ask("POST /consumers/g", R"({"name":"c","auto.offset.reset":"earliest"})");
  ask("POST /consumers/g/instances/c/subscription", R"({"topics":["t"]})");
  EXPECT_THAT(ask("GET /consumers/g/instances/c/records"), HasSubstr("[]"));
  ask("POST /topics/t", to_all_partitions(0));
  EXPECT_EQ(get("/api/group?name=g").at("members").as_array().size(), 1u);
  world_.run_for(6 * 60 * sim::kSecond);
  const json::value group = get("/api/group?name=g");
  EXPECT_EQ(group.at("members"), json::array());
  EXPECT_EQ(group.at("lag_messages"), 3);
  EXPECT_THAT(ask("GET /consumers/g/instances/c/records"), HasSubstr("40403"));
  const json::value history = get("/api/history");
  EXPECT_GT(history.at("brokers").at(0).at("samples").as_array().size(), 70u);
  EXPECT_EQ(history.at("brokers").at(1).at("samples"), nullptr);
}

TEST_F(GatewayTest, AWorkerThatLeavesWhileItWaitsTakesNoMessage) {
  start();
  auto gone = begin("POST /queues/t/w/take?wait=30s");
  world_.run_for(2 * sim::kSecond);
  gone.reset();
  world_.run_for(sim::kSecond / 100);
  ask("POST /topics/t", to_all_partitions(0));
  for (int i = 0; i < 3; ++i) EXPECT_THAT(ask("POST /queues/t/w/take"), HasSubstr(R"("delivery_count":1)"));
  EXPECT_THAT(ask("POST /queues/t/w/take"), Not(HasSubstr("receipt")));
}

TEST_F(GatewayTest, ARoundOfPutTakeAndAcceptCostsTwoCommitsAtAnyBroker) {
  start();
  for (const std::string queue : {"a", "b", "c"}) {  // they have different leaders
    ASSERT_THAT(ask("POST /api/queues", fmt::format(R"({{"name":"{}","partitions":1}})", queue)),
                HasSubstr("200 OK"));
    const std::string jobs = fmt::format("POST /queues/{0}/{0}/", queue);
    ASSERT_THAT(ask(jobs + "take?wait=1s"), HasSubstr("200 OK"));
    const LogId id = brokers_[0]->shard(0).cluster().topic(queue)->partitions.at(0).log_id;
    const auto leads = [&](const auto& one) { return one->shard(0).host(id)->leads(); };
    const partition::Partition& at_leader =
        (*std::ranges::find_if(brokers_, leads))->shard(0).host(id)->partition();
    std::set<Index> commits{at_leader.applied()};
    const auto count_commits_of = [&](const Asked& asked) {
      const auto is_done = [&] {
        commits.insert(at_leader.applied());
        return asked.is_done;
      };
      EXPECT_TRUE(world_.run_until(is_done, sim::kSecond));
    };
    const auto taking = begin(jobs + "take?wait=1s");
    world_.run_for(sim::kSecond / 5);
    const auto putting = begin("POST /topics/" + queue, R"({"records":[{"value":"job"}]})");
    count_commits_of(*taking);
    const std::string receipt(
        records::parse_json(taking->body())->at_pointer("/messages/0/receipt").as_string());
    const auto accepting = begin(jobs + "accept?receipt=" + receipt);
    count_commits_of(*accepting);
    EXPECT_THAT(finish(*putting), HasSubstr("200 OK"));
    EXPECT_THAT(accepting->answer, HasSubstr("200 OK"));
    EXPECT_EQ(commits.size() - 1, 2u) << "one for the job with its lock, and one for the verdict";
  }
}

TEST_F(GatewayTest, ANewerLibraryIsRefusedBeforeAnythingIsWritten) {
  start();
  const auto publish = [&](const std::string& query) {
    return ask("POST /topics/t/publish?library=" + query, R"({"jobs":[{"value":"event","token":"one"}]})");
  };
  for (const char* newer : {"1.11.0", "2.0", "1.100.0-rc1&later=true"})
    EXPECT_THAT(publish(newer), ::testing::AllOf(HasSubstr("412 Precondition Failed"), HasSubstr("41201")))
        << newer;
  EXPECT_THAT(publish("1.11.0"),
              HasSubstr("has version 1.11.0, and the broker has 1.10.2. Upgrade the brokers first."));
  for (const char* wrong : {"", "1", "1.", "1.x", "v1.2", "-1.2", "1.99999999999"})
    EXPECT_THAT(publish(wrong), HasSubstr("must be a version such as 1.10.2")) << wrong;
  EXPECT_THAT(ask("POST /queues/t/w/take"), Not(HasSubstr("receipt")));
  for (const char* served : {"1.10.2", "1.10.9", "1.9.0", "0.99"})
    EXPECT_THAT(publish(served), HasSubstr("200 OK")) << served;
}

TEST_F(GatewayTest, AReceiptCountsOnlyForItsGroupAndItsTopic) {
  start();
  const std::string accept = "/accept?receipt=" + take_new_job();
  EXPECT_THAT(ask("POST /queues/t/other" + accept), HasSubstr("not of the group 'other'"));
  EXPECT_THAT(ask("DELETE /api/topics/t"), HasSubstr("has unfinished work"));
  ASSERT_THAT(ask("DELETE /api/topics/t?force=true"), HasSubstr("200 OK"));
  ASSERT_THAT(ask("POST /api/topics", R"({"name":"t","partitions":3})"), HasSubstr("200 OK"));
  take_new_job();
  EXPECT_THAT(ask("POST /queues/t/w" + accept), HasSubstr("deleted and created again"));
}

TEST_F(GatewayTest, ARenewedLockLastsForTheChosenTime) {
  start();
  EXPECT_THAT(ask("POST /queues/t/w/extend?lock=5s&receipt=" + take_new_job("&lock=2s")),
              HasSubstr(R"("done":1)"));
  world_.run_for(4 * sim::kSecond);
  EXPECT_THAT(ask("POST /queues/t/w/take"), Not(HasSubstr("receipt")));
  EXPECT_THAT(ask("POST /queues/t/w/take?wait=10s"), HasSubstr(R"("delivery_count":2)"));
}

TEST_F(GatewayTest, AQueueHasASampleForEachMinute) {
  start();
  // Only the first broker has a gateway, and with it a history.
  std::string queue;
  for (int i = 0; i < 12 && queue.empty(); ++i) {
    const std::string name = fmt::format("mail-{}", i);
    ask("POST /api/queues", fmt::format(R"({{"name":"{}"}})", name));
    world_.run_for(2 * sim::kSecond);
    if (get("/api/topics/" + name).at("partitions").at(0).at("leader") == 0) queue = name;
  }
  ASSERT_FALSE(queue.empty());
  for (int minute = 0; minute < 2; ++minute) {
    ask("POST /api/topics/" + queue + "/messages", R"({"value":"a job"})");
    world_.run_for(70 * sim::kSecond);
  }
  const json::array samples = get("/api/queues/" + queue + "/history").at("samples").as_array();
  ASSERT_GE(samples.size(), 2u);
  EXPECT_THAT(json_text(samples), HasSubstr(R"("ready":1,)"));
  EXPECT_EQ(samples.back().at("ready"), 2);
  EXPECT_EQ(samples.back().at("written"), 2);
  EXPECT_EQ(samples.back().at("time_ms").as_int64() % 60'000, 0);
  EXPECT_THAT(ask("GET /api/queues/t/history"), HasSubstr("40401")) << "a topic is no queue";
}

TEST(History, APercentileLiesWithinItsBucket) {
  Histogram before;
  before.record(5'000'000);
  Histogram now = before;
  EXPECT_EQ(percentile_us(before, now, 0.5), -1);
  for (int i = 0; i < 98; ++i) now.record(300);
  for (int i = 0; i < 2; ++i) now.record(20'000);
  EXPECT_NEAR(percentile_us(before, now, 0.5), 300, 10);
  EXPECT_NEAR(percentile_us(before, now, 0.99), 19'000, 200);
}

}  // namespace
}  // namespace kontiki::gateway
