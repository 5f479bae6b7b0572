// Members of share groups: what they are told, and how their partitions are spread.
#include "base/prng.h"
#include "group/share_assignor.h"
#include "unit/group/world.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace kontiki::group {
namespace {

TopicId topic_id(std::uint8_t number) {
  TopicId id;
  id.bytes[15] = number;
  return id;
}

class ShareMembersTest : public ::testing::Test {
 protected:
  ShareMembersTest() { world.topics.topics["t"] = {topic_id(1), 3}; }

  ConsumerAnswer ask(const ShareRequest& request) {
    const RequestToken token = world.token();
    world.coordinator->share_heartbeat(token, request, world.now_ms);
    return world.answered<ConsumerAnswer>(token);
  }
  ConsumerAnswer join(const std::string& member, Topics topics = {"t"}) {
    return ask({.group = "g", .member_id = member, .topics = std::move(topics)});
  }
  ConsumerAnswer beat(const std::string& member, std::int32_t epoch) {
    return ask({.group = "g", .member_id = member, .epoch = epoch});
  }
  Error join_as_consumer() {
    const RequestToken token = world.token();
    const ConsumerRequest request{.group = "g",
                                  .member_id = "c",
                                  .rebalance_timeout_ms = 1000,
                                  .topics = Topics{"t"},
                                  .owned = Partitions()};
    world.coordinator->heartbeat(token, request, world.now_ms);
    return world.answered<ConsumerAnswer>(token).error;
  }

  World world;
};

TEST_F(ShareMembersTest, EachGoesStraightToWhatItShallHave) {
  const ConsumerAnswer first = join("a");
  EXPECT_EQ(first.assignment, (Partitions{{topic_id(1), {0, 1, 2}}}));
  EXPECT_EQ(beat("a", first.epoch).assignment, std::nullopt) << "as before";
  const ConsumerAnswer second = join("b");
  EXPECT_EQ(second.assignment, first.assignment) << "an idle member gets the records of any partition";
  const ConsumerAnswer told = beat("a", first.epoch);
  EXPECT_EQ(told.epoch, second.epoch);
}

TEST_F(ShareMembersTest, TheEpochBeforeIsGoodAndOlderOnesAreFenced) {
  const std::int32_t first = join("a").epoch;
  join("b");
  const std::int32_t second = beat("a", first).epoch;
  EXPECT_NE(second, first);
  EXPECT_TRUE(beat("a", first).assignment) << "the answer with the new epoch was lost";
  join("c");
  beat("a", second);
  EXPECT_EQ(beat("a", first).error, Error::kFencedMemberEpoch);
  EXPECT_EQ(beat("nobody", second).error, Error::kUnknownMemberId);
  EXPECT_EQ(ask({.group = "no group", .member_id = "a", .epoch = 1}).error, Error::kGroupIdNotFound);
}

TEST_F(ShareMembersTest, RequestsThatSayTooLittleAreRefused) {
  EXPECT_EQ(ask({.group = "g", .member_id = "a"}).error, Error::kInvalidRequest) << "no topics";
  EXPECT_EQ(join("").error, Error::kInvalidRequest);
  EXPECT_EQ(join(std::string(37, 'a')).error, Error::kInvalidRequest);
  EXPECT_EQ(beat("a", -2).error, Error::kInvalidRequest);
}

TEST_F(ShareMembersTest, WhoLeavesOrFallsSilentIsOut) {
  const std::int32_t first = join("a").epoch;
  join("b");
  const std::int32_t epoch = beat("a", first).epoch;
  EXPECT_EQ(beat("b", kLeaveEpoch).epoch, kLeaveEpoch);
  EXPECT_GT(beat("a", epoch).epoch, epoch);
  world.wait(46'000);
  EXPECT_EQ(world.coordinator->describe("g").state, State::kEmpty);
  EXPECT_EQ(beat("a", epoch + 1).error, Error::kUnknownMemberId) << "not GROUP_ID_NOT_FOUND, which ends it";
}

TEST_F(ShareMembersTest, AnotherCoordinatorKnowsTheGroupAndItsMembers) {
  const std::int32_t epoch = join("a").epoch;
  world.new_leader();
  EXPECT_EQ(beat("a", epoch).error, Error::kNone);
  Groups restored;
  ASSERT_TRUE(restored.restore(world.groups.snapshot().bytes()));
  EXPECT_EQ(restored, world.groups);
}

TEST_F(ShareMembersTest, AnotherCoordinatorGoesByTheSessionTimeoutOfTheGroup) {
  join("a");
  world.new_leader();
  world.wait(5'000);
  EXPECT_EQ(world.coordinator->describe("g").state, State::kStable);
  world.wait(2'000);
  EXPECT_EQ(world.coordinator->describe("g").state, State::kEmpty);
}

TEST_F(ShareMembersTest, AGroupIsOfOneKindUntilItIsDeleted) {
  join("a");
  EXPECT_EQ(join_as_consumer(), Error::kGroupIdNotFound);
  beat("a", kLeaveEpoch);
  world.wait(2 * 604'800'000);
  EXPECT_EQ(join_as_consumer(), Error::kGroupIdNotFound) << "what it has done is still there";
  const RequestToken token = world.token();
  world.coordinator->delete_group(token, "g", world.now_ms);
  EXPECT_EQ(world.answered<ErrorAnswer>(token).error, Error::kNone);
  EXPECT_EQ(join_as_consumer(), Error::kNone);
  EXPECT_EQ(join("a").error, Error::kGroupIdNotFound);
}

TEST_F(ShareMembersTest, OnlyAGroupWithoutMembersBeginsAnew) {
  const auto free = [&](const std::string& name, bool creates) {
    const RequestToken token = world.token();
    world.coordinator->free_share_group(token, name, creates, world.now_ms);
    return world.answered<ErrorAnswer>(token).error;
  };
  EXPECT_EQ(free("g", false), Error::kGroupIdNotFound);
  EXPECT_EQ(free("g", true), Error::kNone);
  EXPECT_EQ(free("g", false), Error::kNone);
  EXPECT_EQ(world.coordinator->describe("g").protocol_type, kShareProtocolType);
  join("a");
  EXPECT_EQ(free("g", true), Error::kNonEmptyGroup);
}

TEST_F(ShareMembersTest, BeyondTheBoundEveryPartitionHasAMemberAndNobodyHasTwoMoreThanAnother) {
  Prng prng(1);
  for (int round = 0; round < 30; ++round) {
    const auto partitions = static_cast<std::int32_t>(91 + prng.below(120));
    world.topics.set("t", {topic_id(1), partitions});
    std::vector<Consumer> members(91 + prng.below(120));
    for (Consumer& member : members) {
      member.topics = {"t"};
      for (std::int32_t i = 0; i < 220; ++i)
        if (prng.chance(1, 60)) member.target[topic_id(1)].push_back(i);
    }
    std::vector<const Consumer*> all;
    for (const Consumer& member : members) all.push_back(&member);
    const auto targets = assign_shared(all, world.topics);
    std::vector<std::size_t> of_members, of_partitions(static_cast<std::size_t>(partitions));
    for (const Partitions& target : targets) {
      of_members.push_back(target.at(topic_id(1)).size());
      for (const std::int32_t number : target.at(topic_id(1)))
        ++of_partitions[static_cast<std::size_t>(number)];
    }
    EXPECT_LE(std::ranges::max(of_members), 3u);
    for (const auto& counts : {of_members, of_partitions}) {
      const auto [least, most] = std::ranges::minmax(counts);
      EXPECT_GE(least, 1u);
      EXPECT_LE(most, least + 1);
    }
    for (std::size_t i = 0; i < members.size(); ++i) members[i].target = targets[i];
    EXPECT_EQ(assign_shared(all, world.topics), targets) << "what is even stays";
  }
}

}  // namespace
}  // namespace kontiki::group
