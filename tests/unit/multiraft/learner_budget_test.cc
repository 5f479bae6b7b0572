// A node fills new replicas at its rate, however many of its shards take part.
#include "multiraft/member_change.h"
#include "world.h"

namespace kontiki::multiraft::test {
namespace {

// Node 1 has logs on two of its eight shards. Node 2 gets replicas of them.
class LearnerRate : public testing::Test {
 protected:
  static constexpr LogId kShort{5};
  static constexpr LogId kLong{6};
  static constexpr LogId kBesideShort{13};  // on the same shard
  static constexpr int kEntriesPerSecond = 10;
  static constexpr std::size_t kEntryBytes = 100'000;
  static constexpr std::size_t kRate = kEntriesPerSecond * kEntryBytes;

  LearnerRate() {
    world_.base_options.learner_bytes_per_second = kRate;
    world_.first_members = {1};
    world_.start_all({kShort, kLong, kBesideShort});
    write(kBesideShort, 10);
    write(kShort, 10);
    write(kLong, 30);
  }

  void add_replica(LogId log) {
    world_.join(2, log, Membership{1, Term()});
    MemberChange().drive(*world_.host(1).replicas.at(log), 1, {NodeId(1), NodeId(2)});
  }

  void set_rate(std::size_t rate) {
    Node& node = *world_.host(1).node;
    for (std::size_t i = 0; i < node.shard_count(); ++i) node.shard(i).set_learner_bytes_per_second(rate);
  }

  // Counts from the start of the test.
  double seconds_until_filled(LogId log) {
    EXPECT_TRUE(world_.wait_for_count(log, world_.host(1).machines.at(log)->count, 500'000'000));
    return static_cast<double>(world_.simulation.now_us() - began_us_) / 1e6;
  }

 private:
  // At the node's whole rate, the copy of the log takes so many seconds.
  void write(LogId log, int seconds) {
    world_.wait_for_leader(log);
    const int entries = seconds * kEntriesPerSecond;
    for (int i = 0; i < entries; ++i) EXPECT_TRUE(world_.propose(1, log, std::string(kEntryBytes, 'x')));
    EXPECT_TRUE(world_.wait_for_count(log, entries));
    began_us_ = world_.simulation.now_us();
  }

  World world_{31, {1, 2}, 8};
  std::int64_t began_us_ = 0;
};

TEST_F(LearnerRate, OneReplicaGetsTheWholeRate) {
  add_replica(kShort);
  EXPECT_NEAR(seconds_until_filled(kShort), 10, 2);
}

TEST_F(LearnerRate, TwoShardsShareTheRateUntilOneHasFinished) {
  add_replica(kShort);
  add_replica(kLong);
  EXPECT_NEAR(seconds_until_filled(kShort), 20, 3);
  EXPECT_NEAR(seconds_until_filled(kLong), 40, 3);
}

TEST_F(LearnerRate, ALowerRateHoldsAtOnce) {
  set_rate(1000 * kRate);
  add_replica(kShort);
  EXPECT_LT(seconds_until_filled(kShort), 2);
  set_rate(kRate);
  add_replica(kBesideShort);
  EXPECT_NEAR(seconds_until_filled(kBesideShort), 10, 2);
}

}  // namespace
}  // namespace kontiki::multiraft::test
