#include "multiraft/leadership/leader_relay.h"

#include "sim/simulation.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <vector>

namespace kontiki::multiraft {
namespace {

class LeaderRelayTest : public testing::Test {
 protected:
  static constexpr std::size_t kShards = 32, kRoundMax = 100;
  static constexpr std::int64_t kPauseUs = LeaderRelay::kPauseUsPerShard * std::int64_t{kShards};
  using Terms = std::vector<std::uint64_t>;

  class CountingExecutor : public env::Executor {
   public:
    CountingExecutor(env::Executor& real, std::size_t& posts) : real_(real), posts_(posts) {}
    void post(env::Task task) override {
      ++posts_;
      real_.post(std::move(task));
    }
    env::TimerId schedule(std::int64_t delay_us, env::Task task) override {
      return real_.schedule(delay_us, std::move(task));
    }
    void cancel(env::TimerId timer) override { real_.cancel(timer); }

   private:
    env::Executor& real_;
    std::size_t& posts_;
  };

  LeaderRelayTest() {
    simulation.add_node("n", kShards);
    sim::SimNode& node = simulation.node("n");
    std::vector<env::Executor*> all;
    for (env::Executor* real : node.executors())
      all.push_back(executors.emplace_back(std::make_unique<CountingExecutor>(*real, posts)).get());
    relay = std::make_unique<LeaderRelay>(node.clock(), all, kRoundMax,
                                          [this](std::size_t shard, const LeaderRelay::Round& round) {
                                            shared[shard] = round.leaders;
                                            for (const Leadership& one : round.from_peers[shard])
                                              learnt[shard].push_back(one.term.value);
                                          });
  }
  static Leadership of_term(std::uint64_t term, std::uint64_t log = 5) {
    return {LogId(log), Term(term), NodeId(1), {}};
  }
  // 0 if the shard knows no leader.
  std::uint64_t shared_term(std::size_t shard, std::uint64_t log = 5) {
    const Leadership* known = shared[shard].find(log);
    return known == nullptr ? 0 : known->term.value;
  }

  sim::Simulation simulation{1};
  std::size_t posts = 0;
  std::vector<std::unique_ptr<CountingExecutor>> executors;
  std::unique_ptr<LeaderRelay> relay;
  std::map<std::size_t, Terms> learnt;          // by shard
  std::map<std::size_t, SharedLeaders> shared;  // by shard
};

TEST_F(LeaderRelayTest, AnnouncementsOfAllShardsTakeAFewMessagesForEachShard) {
  for (std::size_t shard = 0; shard < kShards; ++shard) {
    relay->submit_from_shard({of_term(1, shard)}, {});
    simulation.run_for(kPauseUs / static_cast<std::int64_t>(2 * kShards));
  }
  simulation.run_for(2 * kPauseUs);
  for (std::size_t shard = 0; shard < kShards; ++shard)
    for (std::size_t log = 0; log < kShards; ++log) EXPECT_EQ(shared_term(shard, log), 1U);
  EXPECT_LE(posts, 3 * kShards);
}

TEST_F(LeaderRelayTest, OneAnnouncementDoesNotWait) {
  relay->submit_from_peer({of_term(1)});
  simulation.run_for(kPauseUs / 2);
  EXPECT_EQ(shared.size(), kShards);
}

TEST_F(LeaderRelayTest, OnlyTheShardOfALogHasWorkWithItsLeader) {
  relay->submit_from_peer({of_term(1)});
  simulation.run_for(2 * kPauseUs);
  EXPECT_EQ(learnt, (std::map<std::size_t, Terms>{{5, {1}}}));
  EXPECT_EQ(shared[3].find(5), shared[4].find(5));
}

TEST_F(LeaderRelayTest, AShardDoesNotGetItsOwnBack) {
  relay->submit_from_shard({of_term(1)}, {});
  relay->submit_from_peer({of_term(2)});
  simulation.run_for(2 * kPauseUs);
  EXPECT_EQ(learnt[5], Terms{2});
  EXPECT_EQ(shared_term(4), 2U);
}

TEST_F(LeaderRelayTest, AnOlderTermDoesNotReplaceANewerOne) {
  relay->submit_from_peer({of_term(3), of_term(2)});
  simulation.run_for(2 * kPauseUs);
  EXPECT_EQ(shared_term(4), 3U);
  relay->submit_from_shard({of_term(1)}, {});
  simulation.run_for(2 * kPauseUs);
  EXPECT_EQ(shared_term(4), 3U);
}

TEST_F(LeaderRelayTest, ADeletedLogLeavesNothingBehind) {
  relay->submit_from_peer({of_term(1)});
  simulation.run_for(2 * kPauseUs);
  relay->submit_from_shard({of_term(2)}, {LogId(5)});
  simulation.run_for(2 * kPauseUs);
  for (std::size_t shard = 0; shard < kShards; ++shard) EXPECT_TRUE(shared[shard].empty());
}

TEST_F(LeaderRelayTest, FullRoundsDoNotWaitAndKeepTheOrder) {
  Terms terms;
  std::vector<Leadership> many;
  while (terms.size() < 3 * kRoundMax + 1) many.push_back(of_term(terms.emplace_back(terms.size())));
  relay->submit_from_peer(many);
  simulation.run_for(kPauseUs / 2);
  EXPECT_EQ(learnt[5].size(), 3 * kRoundMax);
  simulation.run_for(kPauseUs);
  EXPECT_EQ(learnt[5], terms);
}

TEST_F(LeaderRelayTest, NothingLeavesAfterAStop) {
  for (const std::uint64_t term : {1, 2}) {
    relay->submit_from_peer({of_term(term)});
    simulation.run_for(kPauseUs / 4);
  }
  relay->stop();
  relay->submit_from_peer({of_term(3)});
  simulation.run_for(2 * kPauseUs);
  EXPECT_EQ(learnt[5], Terms{1});
}

}  // namespace
}  // namespace kontiki::multiraft
