#include "broker/cluster/placement/metadata_members.h"

#include "metadata/seeds.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

const NodeId kA = metadata::Seeds::member(0), kB = metadata::Seeds::member(1),
             kC = metadata::Seeds::member(2);
const NodeId kFour(4), kFive(5), kSix(6);

Configuration with(std::vector<NodeId> voters, std::vector<NodeId> learners = {}) {
  return {.voters = std::move(voters), .outgoing = {}, .learners = std::move(learners)};
}
VoteCandidate is_up(NodeId member, std::string rack = "") {
  return {.member = member, .keeps_up = true, .rack = std::move(rack)};
}
VoteCandidate is_down(NodeId member) {
  return {.member = member};
}
VoteCandidate is_lost(NodeId member) {
  return {.member = member, .is_lost = true};
}
VoteCandidate is_drained(NodeId member) {
  return {.member = member, .keeps_up = true, .is_drained = true};
}
std::vector<NodeId> next_voters(const Configuration& now, std::size_t seeds,
                                const std::vector<VoteCandidate>& brokers) {
  return metadata_members(now, seeds, brokers, {}).next.voters;
}

TEST(MetadataMembers, ThreeSeedsAreEnough) {
  const auto [next, is_waiting] =
      metadata_members(with({kC, kB, kA}), 3, {is_up(kA), is_up(kB), is_down(kC), is_up(kFour), is_up(kFive)},
                       {kA, kFive, kSix});
  EXPECT_THAT(next.voters, ElementsAre(kC, kB, kA));
  EXPECT_THAT(next.learners, ElementsAre(kFour, kFive, kSix));
  EXPECT_FALSE(is_waiting);
}

TEST(MetadataMembers, OneSeedIsHelpedByTwoAndNotByOne) {
  EXPECT_THAT(next_voters(with({kA}), 1, {is_up(kA), is_up(kFour)}), ElementsAre(kA));
  EXPECT_THAT(next_voters(with({kA}), 1, {is_up(kA), is_up(kFour), is_up(kFive), is_up(kSix)}),
              ElementsAre(kA, kFour, kFive));
  EXPECT_THAT(next_voters(with({kB, kA}), 2, {is_up(kA), is_up(kB)}), ElementsAre(kB, kA));
  EXPECT_THAT(next_voters(with({kB, kA}), 2, {is_up(kA), is_up(kB), is_up(kFour), is_up(kFive)}),
              ElementsAre(kB, kA, kFour));
}

TEST(MetadataMembers, ABrokerThatDoesNotKeepUpIsWaitedFor) {
  const auto [next, is_waiting] =
      metadata_members(with({kA}), 1, {is_up(kA), is_up(kFour), is_down(kFive)}, {});
  EXPECT_TRUE(is_waiting);
  EXPECT_THAT(next.voters, ElementsAre(kA));
  EXPECT_THAT(next.learners, ElementsAre(kFour, kFive));
}

TEST(MetadataMembers, AVoterIsReplacedWhenItIsRemoved) {
  const Configuration now = with({kA, kFour, kFive}, {kSix});
  const auto waiting = metadata_members(now, 1, {is_up(kA), is_up(kFour), is_down(kSix)}, {});
  EXPECT_TRUE(waiting.is_waiting);
  EXPECT_EQ(waiting.next.voters, now.voters);
  const Configuration next = metadata_members(now, 1, {is_up(kA), is_up(kFour), is_up(kSix)}, {}).next;
  EXPECT_THAT(next.voters, ElementsAre(kA, kFour, kSix));
  EXPECT_THAT(next.learners, IsEmpty());
  EXPECT_THAT(next_voters(now, 1, {is_up(kA), is_up(kFour)}), ElementsAre(kA));
  EXPECT_THAT(next_voters(now, 1, {is_down(kA), is_up(kFour)}), ElementsAre(kFour));
}

// A released broker would take the seed's vote for granted.
TEST(MetadataMembers, NoVotesGoToBrokersThatCouldNotDecide) {
  const Configuration now = with({kA, kFour, kFive});
  const auto members = metadata_members(now, 1, {{.member = kA, .must_vote = true}, is_up(kFour)}, {});
  EXPECT_TRUE(members.is_waiting);
  EXPECT_EQ(members.next.voters, now.voters);
}

TEST(MetadataMembers, ALostVoterIsReplacedFromAnotherRackAndBecomesALearner) {
  const Configuration now = with({kC, kB, kA}, {kFour, kFive});
  const Configuration next =
      metadata_members(
          now, 3, {is_lost(kA), is_up(kB, "b"), is_up(kC, "c"), is_up(kFour, "b"), is_up(kFive, "a")}, {})
          .next;
  EXPECT_THAT(next.voters, ElementsAre(kC, kB, kFive));
  EXPECT_THAT(next.learners, ElementsAre(kA, kFour));
  EXPECT_EQ(next_voters(now, 3, {is_lost(kA), is_up(kB), is_up(kC), is_down(kFour)}), now.voters);
}

TEST(MetadataMembers, DrainedBrokersCanAllBeStopped) {
  const Configuration now = with({kC, kB, kA});
  EXPECT_EQ(next_voters(now, 3, {is_drained(kA), is_up(kB), is_up(kC)}), now.voters);
  EXPECT_THAT(next_voters(now, 3, {is_drained(kA), is_up(kB), is_up(kC), is_up(kFour)}),
              ElementsAre(kC, kB, kFour));
  EXPECT_THAT(next_voters(now, 3, {is_drained(kA), is_drained(kB), is_up(kC)}), ElementsAre(kC));
  EXPECT_THAT(next_voters(with({kB, kA}), 2, {is_drained(kA), is_up(kB)}), ElementsAre(kB));
  EXPECT_EQ(next_voters(now, 3, {is_drained(kA), is_drained(kB), is_drained(kC)}), now.voters);
}

TEST(MetadataMembers, ALeavingVoterWaitsForALearnerThatIsBehind) {
  EXPECT_TRUE(metadata_members(with({kA}, {kFour}), 1, {is_drained(kA), is_down(kFour)}, {}).is_waiting);
  const Configuration three = with({kC, kB, kA}, {kFour});
  EXPECT_TRUE(metadata_members(three, 3, {is_lost(kA), is_up(kB), is_up(kC), is_down(kFour)}, {}).is_waiting);
  EXPECT_FALSE(
      metadata_members(three, 3, {is_lost(kA), is_up(kB), is_up(kC), is_lost(kFour)}, {}).is_waiting);
}

}  // namespace
}  // namespace kontiki::broker
