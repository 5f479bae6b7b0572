// The words of released brokers keep their meaning for the health check.
#include "broker/cluster/health/finding_traits.h"

#include "multiraft/loss/contradicted_copy.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

FindingTraits traits_of_words(const std::string& text, const std::string& advice) {
  return traits_from_wording({.text = text, .advice = advice});
}

TEST(FindingWording, TellsOfALostVote) {
  EXPECT_TRUE(traits_of_words("its only copy, on broker 1, is damaged", "").has_lost_vote);
  EXPECT_TRUE(traits_of_words("", "Kontiki refills it if other replicas exist.").has_lost_vote);
  EXPECT_FALSE(
      traits_of_words("the copy on broker 1 is damaged", "Kontiki writes its snapshot anew.").has_lost_vote);
}

TEST(FindingWording, TellsOfAStopOfABroker) {
  EXPECT_TRUE(
      traits_of_words("", multiraft::contradicted_copy(NodeId(1), LogId(2), "/d").advice).advises_a_stop);
  EXPECT_TRUE(traits_of_words("", "Run `kontiki recover --data /d`.").advises_a_stop);
  EXPECT_FALSE(traits_of_words("", "See `kontiki recover --help`.").advises_a_stop);
}

TEST(FindingWording, TellsOfAStoppedPartition) {
  EXPECT_TRUE(
      traits_of_words("", "The partition stops there, because its state depends on the lost data. To go on")
          .stops_partition);
  EXPECT_FALSE(traits_of_words("", "The partition serves nothing while it has no leader.").stops_partition);
}

}  // namespace
}  // namespace kontiki::broker
