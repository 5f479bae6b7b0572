// The votes on the metadata outlive the loss of any one of three zones.
#include "broker/cluster/placement/metadata_members.h"

#include <gtest/gtest.h>

#include <cctype>
#include <string>
#include <string_view>

namespace kontiki::broker {
namespace {

// Each letter is a broker in that zone, and a capital one votes. Returns the same after the leader's decision.
std::string votes_after(std::string_view letters, std::size_t seeds, NodeId down = kNoNode) {
  Configuration now;
  std::vector<VoteCandidate> brokers;
  for (const char letter : letters) {
    const NodeId id(static_cast<std::int32_t>(brokers.size()));
    (std::isupper(letter) != 0 ? now.voters : now.learners).push_back(id);
    brokers.push_back({.member = id,
                       .keeps_up = id != down,
                       .rack = std::string(1, static_cast<char>(std::tolower(letter)))});
  }
  const Configuration next = metadata_members(now, seeds, brokers, {}).next;
  std::string after;
  for (const VoteCandidate& broker : brokers)
    after += next.is_voter(broker.member) ? static_cast<char>(std::toupper(broker.rack[0])) : broker.rack[0];
  return after;
}

TEST(ZoneVotes, AZoneGetsItsVoteOnceItKeepsUp) {
  EXPECT_EQ(votes_after("ABcA", 3, NodeId(2)), "ABcA");
  EXPECT_EQ(votes_after("ABcA", 3), "ABCa");
  EXPECT_EQ(votes_after("AAAbc", 3), "AaaBC");
  EXPECT_EQ(votes_after("AAABCb", 5), "AAaBCB");
}

TEST(ZoneVotes, EvenVotesStayAlsoThroughARestart) {
  EXPECT_EQ(votes_after("abcdABC", 3), "abcdABC");
  EXPECT_EQ(votes_after("abcdABC", 3, NodeId(6)), "abcdABC");
  EXPECT_EQ(votes_after("AABBCc", 5, NodeId(0)), "AABBCc");
}

TEST(ZoneVotes, FewerVoteIfOneZoneWouldHaveHalf) {
  EXPECT_EQ(votes_after("ABCA", 4), "ABCa");
  EXPECT_EQ(votes_after("AAABC", 5), "AaaBC");
  EXPECT_EQ(votes_after("AaaBCb", 5), "AAaBCB");
  EXPECT_EQ(votes_after("AAABB", 5), "AAABB");
}

}  // namespace
}  // namespace kontiki::broker
