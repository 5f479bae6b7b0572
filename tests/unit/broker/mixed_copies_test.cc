// Brokers start from copies of different moments. Each log goes on from its newest copy, and the health says so.
#include "multiraft/loss/newest_copies.h"
#include "unit/broker/loss_site.h"

#include <gtest/gtest.h>

#include <vector>

namespace kontiki::broker {
namespace {

class MixedCopies : public testing::Test {
 protected:
  MixedCopies() {
    site.produce(2);
    site.run_for(kSecond);
    for (std::size_t i = 0; i < site.cluster.size(); ++i) copies.push_back(sim::copy_of(site.disk(i)));
    site.cluster.accept_old_copies();
  }

  void copy_the_last_broker_later() {
    site.produce(3);
    site.run_for(kSecond);
    copies[2] = sim::copy_of(site.disk(2));
  }
  void start_two_copies() {
    for (std::size_t i = 0; i < copies.size(); ++i) site.put_back(i, copies[i]);
    site.start(0);
    site.start(1);
  }
  bool says_so() {
    site.run_for(3 * kSecond);
    return site.health(0).contains("mixed_copies");
  }

  LossSite site{3};
  std::vector<sim::DiskCopy> copies;
};

TEST_F(MixedCopies, AMajorityWaitsForTheNewestCopy) {
  copy_the_last_broker_later();
  start_two_copies();
  site.run_for(20 * kSecond);
  EXPECT_FALSE(site.cluster.leader(kMetadataLog));
  site.start(2);
  EXPECT_TRUE(site.becomes_whole());
  EXPECT_TRUE(says_so());

  site.cluster.power_off(2);
  site.run_for(3 * kSecond);
  site.start(2);
  EXPECT_TRUE(site.becomes_whole());
  EXPECT_TRUE(says_so()) << "the logs are equal now, but nobody has confirmed";
}

// Each return draws other election timeouts.
TEST_F(MixedCopies, TheNewestCopyWinsEachElection) {
  copy_the_last_broker_later();
  for (int returns = 0; returns < 6; ++returns) {
    start_two_copies();
    site.start(2);
    ASSERT_TRUE(site.becomes_whole()) << returns;
  }
}

TEST_F(MixedCopies, OfOneMomentAreHealthy) {
  start_two_copies();
  site.start(2);
  EXPECT_TRUE(site.becomes_whole());
  site.run_for(3 * kSecond);
  EXPECT_EQ(site.health(0), "");
}

TEST_F(MixedCopies, TheWaitForAMissingCopyEnds) {
  copy_the_last_broker_later();
  start_two_copies();
  site.run_for(multiraft::NewestCopies::kWaitUs);
  site.acknowledged.resize(2);
  EXPECT_TRUE(site.becomes_whole());
  EXPECT_TRUE(says_so());

  site.produce(1, 7);
  site.start(2);
  EXPECT_TRUE(site.becomes_whole()) << "the late copy gives up its newer entries";
}

}  // namespace
}  // namespace kontiki::broker
