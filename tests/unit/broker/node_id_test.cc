// A broker is started with the id of another: the others know who is who, and go on.

#include "sim/cluster/process_exit.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

// Node 0 gets an empty disk and the id of node 2.
class AnothersId : public testing::Test {
 protected:
  AnothersId() {
    world.create_topic("t", 6, 3);
    world.crash(0);
    world.node(0).disk().wipe();
  }
  ~AnothersId() override { end(); }

  void begin() {
    sim::SimNode& at = world.node(0);
    at.start();
    BrokerOptions options = world.options_of(0);
    options.node_id = World::node_id(2);
    auto started = Broker::start(at.clock(), at.disk(), at.network(), at.executors(), options);
    ASSERT_TRUE(started) << started.error().message;
    wrong = std::move(*started);
  }
  void end() {
    if (world.node(0).running()) world.node(0).crash();
    wrong.reset();
  }
  // The cluster may tell the wrong one to go.
  void run_for(std::int64_t us) {
    try {
      world.sim().run_for(us);
    } catch (const sim::ProcessExit& exit) {
      EXPECT_EQ(exit.reason, Reason::kDataMismatch) << exit.message;
      end();
      run_for(us);
    }
  }
  void expect_all_served() {
    for (std::int32_t partition = 0; partition < 6; ++partition) {
      const auto leader = world.leader("t", partition);
      ASSERT_TRUE(leader) << "of partition " << partition;
      TestClient client = world.client(*leader);
      kafka::ProduceRequest request = produce_of("t", partition, batch_of({"x"}));
      request.timeout_ms = 1'000;
      EXPECT_EQ(only(client.call(request, 9)).error_code, kafka::ErrorCode::kNone) << partition;
    }
  }

  const sim::FatalThrows fatal_throws;
  World world{{.nodes = 3, .shards = 2, .seed = 1}};
  std::unique_ptr<Broker> wrong;
};

TEST_F(AnothersId, CutsNobodyOff) {
  begin();
  run_for(5 * kSecond);
  expect_all_served();
  end();
  run_for(5 * kSecond);
  expect_all_served();
}

TEST_F(AnothersId, CutsNobodyOffWhoMeetsItFirst) {
  world.crash(1);
  world.crash(2);
  begin();
  world.start(1);
  run_for(5 * kSecond);
  world.start(2);
  run_for(10 * kSecond);
  expect_all_served();
}

TEST_F(AnothersId, IsNoHindranceToTheRightOne) {
  begin();
  run_for(5 * kSecond);
  end();
  world.node(0).disk().wipe();
  world.start(0);
  EXPECT_TRUE(world.wait_ready());
  expect_all_served();
}

}  // namespace
}  // namespace kontiki::broker
