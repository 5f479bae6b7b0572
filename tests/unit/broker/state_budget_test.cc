// The ids, tokens and delayed records of all partitions share one budget of the broker.

#include "broker/replicas/state_budget.h"

#include "kafka/job_headers.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class StateBudgetTest : public QueuesTest {
 protected:
  using Error = kafka::ErrorCode;
  static constexpr auto kId = kafka::kUniqueIdHeader;
  static constexpr auto kToken = kafka::kAddTokenHeader;

  // The budget holds 1,000 ids. The queues "a" and "b" are on different shards.
  StateBudgetTest() : QueuesTest({.nodes = 3, .shards = 2, .limits = {.state_bytes_max = 112'000}}) {
    for (const char* name : {"a", "b"}) world.create_topic(name, 1, 3, unique());
  }
  static metadata::Configs unique() { return {{"queue.enable", "true"}, {"queue.unique.ms", "100000"}}; }
  Error add(const char* topic, std::string_view header, int first, int count = 1) {
    std::vector<NewRecord> records;
    for (int i = first; i < first + count; ++i) records.push_back(record("v", header, std::to_string(i)));
    EXPECT_TRUE(world.wait_leader(topic, 0));
    const auto answer = world.client(world.leader(topic, 0).value())
                            .call(produce_of(topic, 0, batch_from(records)), kProduceVersion);
    run(1);
    return only(answer).error_code;
  }
  std::string findings(std::size_t broker) {
    std::string kinds;
    for (const auto& one : world.broker(broker).status_board().own_status().findings)
      if (one.kind.starts_with("state_")) kinds += one.kind;
    return kinds;
  }
};

TEST_F(StateBudgetTest, WarnsThenRefusesAndForgetsNothing) {
  ASSERT_EQ(add("a", kId, 0, 700), Error::kNone);
  EXPECT_EQ(findings(1), "");
  ASSERT_EQ(add("b", kId, 0, 100), Error::kNone);
  EXPECT_EQ(findings(1), "state_high");
  ASSERT_EQ(add("b", kId, 100, 200), Error::kNone);
  EXPECT_EQ(add("a", kId, 700), Error::kNotEnoughReplicas);
  restart_all();
  run(3);
  EXPECT_EQ(findings(1), "state_full");
  EXPECT_EQ(add("b", kId, 700), Error::kNotEnoughReplicas);
  EXPECT_EQ(add("a", kId, 0, 700), Error::kNone);
  EXPECT_EQ(host("a").partition().high_watermark(), Offset(700)) << "all were repeats";
  set_topic("delivery.topic", kOut);
  EXPECT_EQ(add("t", kDelay, 60'000), Error::kNotEnoughReplicas);
  run(95);
  EXPECT_EQ(add("a", kId, 700), Error::kNone) << "expired ids make room within seconds";
  EXPECT_EQ(findings(1), "");
}

TEST_F(StateBudgetTest, TokensHaveAQuarterMore) {
  ASSERT_EQ(add("a", kId, 0, 1000), Error::kNone);
  EXPECT_EQ(add("b", kToken, 0, 250), Error::kNone);
  EXPECT_EQ(add("b", kToken, 250), Error::kNotEnoughReplicas);
  EXPECT_EQ(add("b", kToken, 0), Error::kNone) << "a repeat";
  EXPECT_EQ(add("b", "other", 0), Error::kNone);
}

TEST_F(StateBudgetTest, AFullFollowerStopsItsLeadersUntilItHasRoom) {
  const std::size_t follower = other_than(world.leader("a", 0).value());
  const Uuid id{{7}};
  ASSERT_TRUE(world.submit(0, metadata::CreateTopic{"own", id, unique(), {{World::node_id(follower)}}}));
  ASSERT_EQ(add("own", kId, 0, 1000), Error::kNone);
  run(3);
  EXPECT_EQ(add("a", kId, 0), Error::kNotEnoughReplicas);
  ASSERT_TRUE(world.submit(0, metadata::DeleteTopic{id}));
  run(3);
  EXPECT_EQ(add("a", kId, 0), Error::kNone);
}

TEST_F(StateBudgetTest, AnIdleQueueForgetsManyIdsAtOnce) {
  set_topic("max.message.bytes", "8000000", "a");
  ASSERT_EQ(add("a", kId, 0, 100'000), Error::kNone);
  run(102);
  EXPECT_TRUE(host("a").partition().uniqueness().is_empty());
}

TEST_F(StateBudgetTest, TheIndexOfALeaderCountsForTheWarning) {
  const Uuid id{{7}};
  metadata::MakeQueue queue;
  queue.created.push_back(
      {"q", id, {{"queue.enable", "true"}, {"queue.dead.letters", ""}}, {{World::node_id(0)}}});
  queue.holds.push_back({"q", id});
  ASSERT_TRUE(world.submit(0, queue));
  ASSERT_EQ(add("q", kDelay, 200'000, 400), Error::kNone);
  run(65);
  EXPECT_EQ(findings(0), "state_high");
}

TEST_F(StateBudgetTest, ProducersCountOnlyForTheWarning) {
  for (int i = 0; i < 400; ++i)
    host().produce(batch_from(std::vector{record("v")}, {ProducerId(i), 0, 0}), INT64_MAX / 2,
                   [](const ProduceResult&) {});
  run(1);
  EXPECT_EQ(findings(0), "state_high");
  EXPECT_EQ(add("a", kId, 0), Error::kNone);
}

}  // namespace
}  // namespace kontiki::broker
