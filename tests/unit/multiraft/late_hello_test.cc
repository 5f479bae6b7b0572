// The hello of a process that has died may arrive after that of its successor.
#include "multiraft/peers/frame.h"
#include "world.h"

#include <gtest/gtest.h>

#include <memory>
#include <utility>

namespace kontiki::multiraft::test {
namespace {

TEST(LateHello, TheLivingProcessAnnouncesItsLeadershipsAgain) {
  // This broker has no replica, so only announcements tell it who leads.
  constexpr int kObserver = 42;
  World world(5, {7, 11, kObserver}, 1);
  world.first_members = {7, 11};
  world.start_all({kLog});
  const int leader = world.wait_for_leader(kLog);
  world.simulation.run_for(500'000);
  const auto knows_leader = [&] {
    const Leadership* known = world.host(kObserver).node->shard(0).leaders().find(kLog);
    return known != nullptr && known->leader == NodeId(leader);
  };
  ASSERT_TRUE(knows_leader());

  Hello hello;
  hello.node = NodeId(leader);
  hello.slot = world.slot(leader == 7 ? 0 : 1);
  hello.to_slot = world.slot(2);
  hello.process = 1;
  std::unique_ptr<env::Connection> of_dead_process;
  sim::SimNode& machine = world.machine_of(leader);
  machine.network().connect({World::name(kObserver), 9093}, *machine.executors().front(), 1'000'000,
                            [&](auto connected) {
                              ASSERT_TRUE(connected);
                              of_dead_process = std::move(*connected);
                              of_dead_process->send(encode_frame(hello));
                            });
  ASSERT_TRUE(world.simulation.run_until([&] { return !knows_leader(); }, 100'000));

  EXPECT_TRUE(world.simulation.run_until(knows_leader, 3'000'000));
  EXPECT_EQ(world.leader(kLog), leader);
}

}  // namespace
}  // namespace kontiki::multiraft::test
