// No number of elections postpones a deadline of a group, and none costs a living member its place.

#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::group {
namespace {

class GroupElections : public testing::Test {
 protected:
  static constexpr std::int32_t kSessionMs = 45'000, kRebalanceMs = 60'000;

  // Another broker leads for a while, and then this one again.
  void lead_again(std::int64_t after_ms) {
    world.coordinator->step_down();
    world.now_ms += after_ms;
    world.coordinator->become_leader(++world.term, world.now_ms);
    world.commit(EntryKind::kTermStart, {});
    world.pump();
    world.answers.clear();
  }
  RequestToken ask_to_join(const std::string& client) {
    const RequestToken token = world.token();
    world.coordinator->join(token,
                            {.group = "g",
                             .member_id = {},
                             .client_id = client,
                             .client_host = "h",
                             .session_timeout_ms = kSessionMs,
                             .rebalance_timeout_ms = kRebalanceMs,
                             .protocol_type = "consumer",
                             .protocols = {{"range", subscription({"t"})}}},
                            world.now_ms);
    world.pump();
    return token;
  }
  void join_classic() {
    const RequestToken token = ask_to_join("first");
    world.wait(5'000);
    const auto joined = world.answered<JoinAnswer>(token);
    ASSERT_EQ(joined.error, Error::kNone);
    caller = {"g", joined.generation, joined.member_id};
    world.coordinator->sync(world.token(), {.caller = caller}, world.now_ms);
    world.pump();
  }
  void heartbeat() {
    world.coordinator->heartbeat(world.token(), caller, world.now_ms);
    world.pump();
  }
  bool is_member() { return world.groups.all().at("g").members.contains(caller.member_id); }

  World world;
  Caller caller;
};

TEST_F(GroupElections, ADeadMemberLeaves) {
  join_classic();
  for (int lead = 0; lead < 4; ++lead) {
    EXPECT_TRUE(is_member()) << lead;
    lead_again(5'000);
    world.wait(10'000);
  }
  EXPECT_FALSE(is_member());
}

TEST_F(GroupElections, ADeadConsumerLeaves) {
  world.topics.settings.consumer_session_timeout_ms = kSessionMs;
  world.coordinator->heartbeat(world.token(),
                               ConsumerRequest{.group = "g",
                                               .member_id = "m",
                                               .epoch = kJoinEpoch,
                                               .rebalance_timeout_ms = kRebalanceMs,
                                               .topics = Topics{"t"},
                                               .owned = Partitions()},
                               world.now_ms);
  world.pump();
  for (int lead = 0; lead < 4; ++lead) {
    EXPECT_EQ(world.groups.all().at("g").consumers.size(), 1U) << lead;
    lead_again(5'000);
    world.wait(10'000);
  }
  EXPECT_TRUE(world.groups.all().at("g").consumers.empty());
}

TEST_F(GroupElections, ALivingMemberHasItsWholeSessionInEachLead) {
  join_classic();
  for (int lead = 0; lead < 10; ++lead) {
    lead_again(60'000);
    world.wait(kSessionMs - 1);
    heartbeat();
  }
  EXPECT_TRUE(is_member());
}

TEST_F(GroupElections, ARebalanceEndsWithoutAMemberThatDoesNotJoin) {
  join_classic();
  for (int lead = 0; lead < 6 && is_member(); ++lead) {
    lead_again(5'000);
    ask_to_join("second");
    heartbeat();
    world.wait(10'000);
  }
  EXPECT_FALSE(is_member());
}

}  // namespace
}  // namespace kontiki::group
