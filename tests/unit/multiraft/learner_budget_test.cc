// A node fills new replicas at its rate, however many of its shards take part.
#include "multiraft/member_change.h"
#include "world.h"

namespace kontiki::multiraft::test {
namespace {

// Node 1 has one log on each of two of its eight shards. Node 2 gets replicas of them.
class LearnerRate : public testing::Test {
 protected:
  static constexpr LogId kShort{5};
  static constexpr LogId kLong{6};
  static constexpr int kEntriesPerSecond = 10;
  static constexpr std::size_t kEntryBytes = 100'000;

  LearnerRate() {
    world_.base_options.learner_bytes_per_second = kEntriesPerSecond * kEntryBytes;
    world_.first_members = {1};
    world_.start_all({kShort, kLong});
    write(kShort, 10);
    write(kLong, 30);
  }

  void add_replica(LogId log) {
    world_.join(2, log, Membership{1, Term()});
    MemberChange().drive(*world_.host(1).replicas.at(log), 1, {NodeId(1), NodeId(2)});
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

}  // namespace
}  // namespace kontiki::multiraft::test
