// The health that whole brokers report agrees with the state of their replicas.
#include "broker/cluster/health/health.h"
#include "kafka/messages/api_versions.h"
#include "sim/cluster/health_survey.h"
#include "world.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

void expect_true_health(World& world, bool has_outage) {
  world.sim().run_for(3 * kSecond);
  sim::HealthSurvey survey(world.sim(), world.cluster());
  EXPECT_TRUE(world.wait([&] { return survey.agrees(); }, 10 * kSecond)) << survey.complaint();
  EXPECT_EQ(!sim::health_truth_of(world.cluster()).outage.empty(), has_outage);
}

// One line for each finding.
std::string health_text(World& world, std::size_t node) {
  std::optional<std::string> text;
  world.node(node).executor(0).post([&] {
    ask_health(world.broker(node).shard(0), [&](const std::vector<ReportedFinding>& findings) {
      text.emplace();
      for (const ReportedFinding& finding : findings) *text += sentence_of(finding) + "\n";
    });
  });
  EXPECT_TRUE(world.wait([&] { return text.has_value(); }));
  return text.value_or("no answer");
}

void start_on_a_new_disk(World& world, std::size_t node) {
  world.is_founded();
  world.crash(node);
  world.node(node).disk().wipe();
  world.start(node);
}

TEST(TrueHealth, ALeaderOnANewDiskLeadsNothing) {
  for (const std::size_t shards : {1U, 2U}) {
    World world({.nodes = 3, .shards = shards});
    world.create_topic("t", 1, 2);
    expect_true_health(world, false);
    start_on_a_new_disk(world, world.leader("t", 0).value());
    ASSERT_TRUE(world.wait_ready());
    expect_true_health(world, true);
  }
}

TEST(TrueHealth, ALeaderThatSteppedDownBehindACutSaysSoLater) {
  World world(kThree);
  world.create_topic("t", 1, 2);
  expect_true_health(world, false);
  const std::size_t leader = world.leader("t", 0).value();
  world.cut_off(leader);
  world.sim().run_for(2 * kSecond);
  world.crash(1 - leader);
  world.sim().network().heal_all();
  expect_true_health(world, true);
}

TEST(TrueHealth, ABrokerThatStartsWithoutAMajorityTellsCommands) {
  World world(kThree);
  ASSERT_TRUE(world.wait_ready());
  for (std::size_t i = 0; i < world.size(); ++i) world.crash(i);
  world.start(0);
  const auto first_answer = [&] {
    TestClient client = world.client(0);
    client.send_raw(kafka::join(kafka::encode_request(1, "kontiki", kafka::ApiVersionsRequest(), 0)));
    return client.receive<kafka::ApiVersionsRequest>(1, 0).error_code;
  };
  world.sim().run_for(4 * kSecond);
  EXPECT_EQ(first_answer(), kafka::ErrorCode::kLeaderNotAvailable);
  world.start(1);
  ASSERT_TRUE(world.wait_ready());
  EXPECT_EQ(first_answer(), kafka::ErrorCode::kNone);
}

TEST(TrueHealth, NamesTheRiskUntilAZoneHasItsVoteAndItsReplicasBack) {
  World world({.nodes = 4, .seeds = 3, .racks = 3});
  world.create_topic("t", 1, 3);
  ASSERT_TRUE(world.submit(0, metadata::SetBrokerConfigs{.set = {{"heal.after.ms", "5000"}}, .remove = {}}));
  world.crash(2);
  ASSERT_TRUE(world.wait([&] { return world.broker(0).shard(0).cluster().is_gone(World::node_id(2)); }));
  EXPECT_THAT(health_text(world, 0), testing::HasSubstr("the metadata: the loss of zone rack0"));
  EXPECT_THAT(health_text(world, 0), testing::HasSubstr("(rack0) can stop 1 partition, such as t [0]"));
  expect_true_health(world, false);
  world.start(2);
  world.sim().run_for(15 * kSecond);
  EXPECT_EQ(health_text(world, 0), "");
  world.crash(0);
  world.crash(3);
  expect_true_health(world, false);
}

// Broker 2 restarts at that distance from the others.
void move_far_away(World& world, std::int64_t round_trip_us) {
  const sim::LinkOptions far{.latency_min_us = round_trip_us / 2, .latency_max_us = round_trip_us / 2 + 1000};
  world.crash(2);
  world.sim().run_for(kSecond);
  for (const std::size_t near : {0U, 1U}) {
    world.sim().network().set_link(World::name(near), World::name(2), far);
    world.sim().network().set_link(World::name(2), World::name(near), far);
  }
  world.start(2);
  world.sim().run_for(15 * kSecond);
}

void expect_health_for(World& world, std::int64_t span_us) {
  for (const std::int64_t end_us = world.sim().now_us() + span_us; world.sim().now_us() < end_us;)
    ASSERT_EQ(health_text(world, 0), "");
}

TEST(TrueHealth, AHandOverToAFarBrokerIsNoOutage) {
  for (const std::int64_t round_trip_us : {100'000, 300'000}) {
    World world({.nodes = 3});
    world.create_topic("t", 12, 3);
    move_far_away(world, round_trip_us);
    ASSERT_TRUE(world.broker(2).shard(0).replicas().leads().empty());
    const auto sum_of_terms = [&world] {
      std::uint64_t sum = 0;
      for (std::int32_t partition = 0; partition < 12; ++partition)
        sum += world.host(0, "t", partition)->replica()->term().value;
      return sum;
    };
    const std::uint64_t before = sum_of_terms();
    expect_health_for(world, 20 * kSecond);
    // The far broker may lose the election that follows, since its votes take about as long as its timeout.
    EXPECT_GT(sum_of_terms(), before) << "no lead was handed over";
  }
}

TEST(TrueHealth, AFarBrokerIsNotSilentWhileItWaitsForTheReplyToItsHello) {
  World world(kThree);
  world.create_topic("t", 1, 3);
  move_far_away(world, 600'000);
  expect_health_for(world, 10 * kSecond);
}

}  // namespace
}  // namespace kontiki::broker
