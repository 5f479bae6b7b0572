// A broker comes back at another peer address, and the list of seeds has another order for it: every broker
// is who it was, and has what it had.

#include "broker/replicas/partition_host.h"
#include "sim/cluster/process_exit.h"
#include "world.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <optional>

namespace kontiki::broker {
namespace {

using testing::ElementsAre;
using Hosts = std::array<std::string, 3>;  // of the brokers, by number

constexpr std::int32_t kMovedPartitions = 6;

class MovedBroker : public testing::Test {
 protected:
  MovedBroker() {
    world.create_topic("t", kMovedPartitions, 3);
    for (std::int32_t partition = 0; partition < kMovedPartitions; ++partition) {
      group_of.push_back(world.group("t", partition));
      TestClient client = world.client(*world.leader("t", partition));
      EXPECT_EQ(only(client.call(produce_of("t", partition, batch_of({"x"})), 9)).error_code,
                kafka::ErrorCode::kNone);
    }
    for (std::size_t i = 0; i < world.size(); ++i) EXPECT_TRUE(world.stop(i));
  }
  ~MovedBroker() override { end(); }

  // The disks of the brokers, in machines of these names.
  void start_at(const Hosts& hosts) {
    for (std::size_t i = 0; i < hosts.size(); ++i) {
      if (!machines.contains(hosts[i])) machines[hosts[i]] = &world.sim().add_node(hosts[i], 2);
      sim::SimNode& at = *machines[hosts[i]];
      if (!at.running()) at.start();
      BrokerOptions options = world.options_of(i);
      options.kafka.host = options.peer.host = hosts[i];
      for (std::size_t seed = 0; seed < hosts.size(); ++seed) options.seeds[seed].host = hosts[seed];
      options.seed += ++starts;
      auto started = Broker::start(at.clock(), world.node(i).disk(), at.network(), at.executors(), options);
      ASSERT_TRUE(started) << started.error().message;
      brokers[i] = {&at, std::move(*started)};
      // A slot may be another broker's by now, and must not get a second vote of the same term.
      EXPECT_THAT(brokers[i].broker->controller().replica().core().hard_state().voted_for,
                  testing::AnyOf(kNoNode, options_of(i).self_slot));
    }
  }
  const multiraft::NodeOptions& options_of(std::size_t i) { return brokers[i].broker->node().options(); }
  void end() {
    for (auto& [at, broker] : brokers) {
      if (broker == nullptr) continue;
      at->crash();
      broker.reset();
    }
    for (std::size_t i = 0; i < world.size(); ++i) world.node(i).disk().crash_process();
  }

  std::optional<std::size_t> leader(std::int32_t partition) {
    const LogId log_id = group_of[static_cast<std::size_t>(partition)];
    for (std::size_t i = 0; i < brokers.size(); ++i) {
      Broker& broker = *brokers[i].broker;
      const PartitionHost* host = broker.shard(broker.node().shard_of(log_id)).host(log_id);
      if (host != nullptr && host->serves()) return i;
    }
    return std::nullopt;
  }
  void expect_all_served(const Hosts& hosts) {
    try {
      EXPECT_TRUE(world.wait(
          [&] { return std::ranges::all_of(brokers, [](const auto& one) { return one.broker->ready(); }); }));
      for (std::int32_t partition = 0; partition < kMovedPartitions; ++partition) {
        ASSERT_TRUE(world.wait([&] { return leader(partition).has_value(); })) << "of " << partition;
        TestClient client(world.sim(), hosts[*leader(partition)], 9092);
        EXPECT_THAT(values_of(only(client.call(fetch_of("t", partition, 0), 12))), ElementsAre("x"));
      }
    } catch (const sim::ProcessExit& exit) {
      FAIL() << exit.message;
    }
  }

  struct Running {
    sim::SimNode* at = nullptr;
    std::unique_ptr<Broker> broker;
  };
  const sim::FatalThrows fatal_throws;
  World world{{.nodes = 3, .shards = 2, .seed = 1}};
  std::vector<LogId> group_of;  // by partition
  std::map<std::string, sim::SimNode*> machines = {
      {"n0", &world.node(0)}, {"n1", &world.node(1)}, {"n2", &world.node(2)}};
  std::array<Running, 3> brokers;
  std::uint64_t starts = 0;
};

TEST_F(MovedBroker, IsWhoItWasWhereverItsAddressStandsAmongTheSeeds) {
  for (const Hosts& hosts : {Hosts{"n0", "n1", "n3"}, Hosts{"n0", "n1", "m"}, Hosts{"p", "n1", "n2"}}) {
    SCOPED_TRACE(hosts[0] + hosts[1] + hosts[2]);
    start_at(hosts);
    expect_all_served(hosts);
    end();
  }
}

// The log tells of the time when the other one was there.
TEST_F(MovedBroker, MayTakeThePlaceThatAnotherHasLeft) {
  for (const Hosts& hosts : {Hosts{"n0", "n1", "n3"}, Hosts{"n0", "n2", "n3"}, Hosts{"n0", "n2", "n1"}}) {
    SCOPED_TRACE(hosts[0] + hosts[1] + hosts[2]);
    start_at(hosts);
    expect_all_served(hosts);
    end();
  }
}

TEST_F(MovedBroker, MayHaveAnotherDiskToo) {
  world.node(2).disk().wipe();
  const Hosts hosts{"n0", "n1", "m"};
  start_at(hosts);
  expect_all_served(hosts);
}

TEST(LoneBroker, MayMove) {
  const sim::FatalThrows fatal_throws;
  World world({.nodes = 1});
  world.create_topic("t", 1, 1);
  ASSERT_TRUE(world.stop(0));
  sim::SimNode& at = world.node(0);
  at.start();
  BrokerOptions options = world.options_of(0);
  options.peer.port = 9099;
  options.seeds = {options.peer};
  auto started = Broker::start(at.clock(), at.disk(), at.network(), at.executors(), options);
  ASSERT_TRUE(started) << started.error().message;
  try {
    EXPECT_TRUE(world.wait([&] { return (*started)->ready(); }));
  } catch (const sim::ProcessExit& exit) {
    ADD_FAILURE() << exit.message;
  }
  at.crash();
}

}  // namespace
}  // namespace kontiki::broker
