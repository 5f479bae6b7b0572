// A whole data folder goes back by a few seconds, which neither its files nor its age can show.
#include "multiraft/loss/contradicted_copy.h"
#include "unit/broker/loss_site.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class RolledBack : public testing::Test {
 protected:
  // Broker 0 leads, broker 1 will go back to this moment, and broker 2 lags from here on.
  RolledBack() {
    site.produce(2);
    site.run_for(kSecond);
    EXPECT_EQ(site.cluster.leader(site.log_id), 0U);
    older = sim::copy_of(site.disk(1));
    site.stop(2);
    site.produce(3);
  }
  // Brokers 1 and 2 go on without the messages that only broker 0 has.
  void go_on_without_the_whole_copy() {
    site.put_back(1, older);
    site.start(1);
    site.start(2);
    site.acknowledged.resize(2);
    site.produce(1, 7);
    site.start(0);
    site.run_for(3 * kSecond);
  }
  multiraft::Replica& replica(std::size_t i) { return *site.cluster.member(i, site.log_id); }

  static constexpr const char* kFinding = "broker 7 has committed entries that the leader has lost";
  LossSite site{3};
  sim::DiskCopy older;
};

TEST_F(RolledBack, TheWholeCopyStaysAsideUntilTheOperatorGivesItUp) {
  site.cluster.crash(1);
  site.stop(0);
  go_on_without_the_whole_copy();
  for (int starts = 0; starts < 2; ++starts) {
    EXPECT_THAT(site.health(2), testing::HasSubstr(kFinding));
    EXPECT_THAT(site.health(2), testing::Not(testing::HasSubstr("catch up by themselves")));
    EXPECT_EQ(replica(0).next_offset(), Offset(5));
    site.produce(1);
    site.cluster.power_off(0);
    site.start(0);
    site.run_for(3 * kSecond);
  }
  site.stop(0);
  site.cluster.accept_old_copies();
  site.start(0);
  EXPECT_TRUE(site.becomes_whole());
  site.run_for(3 * kSecond);
  EXPECT_EQ(site.health(2), "");
}

TEST_F(RolledBack, ContradictedMetadataDeletesNoPartition) {
  site.create_topic("forgotten");
  site.run_for(kSecond);
  const LogId forgotten = site.cluster.group("forgotten", 0).value();
  site.cluster.crash(1);
  site.stop(0);
  go_on_without_the_whole_copy();
  EXPECT_TRUE(is_contradicted(*site.cluster.member(0, kMetadataLog)));
  EXPECT_THAT(site.health(2), testing::HasSubstr(kFinding));
  EXPECT_TRUE(site.cluster.broker(0).node().shard(0).is_orphan(forgotten));
}

TEST_F(RolledBack, AllBrokersMayGoBackToCopiesOfDifferentMoments) {
  site.cluster.crash(1);
  site.stop(0);
  site.cluster.accept_old_copies();
  site.put_back(1, older);
  for (const std::size_t i : {1U, 2U, 0U}) site.start(i);
  EXPECT_TRUE(site.becomes_whole());
  EXPECT_THAT(site.health(2), testing::HasSubstr("mixed_copies"));
}

}  // namespace
}  // namespace kontiki::broker
