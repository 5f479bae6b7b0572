#include "multiraft/leader_relay.h"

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
    relay = std::make_unique<LeaderRelay>(
        node.clock(), all, kRoundMax,
        [this](std::size_t shard, const Leadership& one) { learnt[shard].push_back(one.term.value); });
  }
  static Leadership of_term(std::uint64_t term) { return {LogId(1), Term(term), NodeId(1), {}}; }

  sim::Simulation simulation{1};
  std::size_t posts = 0;
  std::vector<std::unique_ptr<CountingExecutor>> executors;
  std::unique_ptr<LeaderRelay> relay;
  std::map<std::size_t, Terms> learnt;  // by shard
};

TEST_F(LeaderRelayTest, AnnouncementsOfAllShardsTakeAFewMessagesForEachShard) {
  for (std::size_t shard = 0; shard < kShards; ++shard) {
    relay->submit(shard, {of_term(shard)});
    simulation.run_for(kPauseUs / static_cast<std::int64_t>(2 * kShards));
  }
  simulation.run_for(2 * kPauseUs);
  for (std::size_t shard = 0; shard < kShards; ++shard) EXPECT_EQ(learnt[shard].size(), kShards - 1);
  EXPECT_LE(posts, 3 * kShards);
}

TEST_F(LeaderRelayTest, OneAnnouncementDoesNotWait) {
  relay->submit(LeaderRelay::kFromPeer, {of_term(1)});
  simulation.run_for(kPauseUs / 2);
  EXPECT_EQ(learnt.size(), kShards);
}

TEST_F(LeaderRelayTest, AShardDoesNotGetItsOwnBack) {
  relay->submit(3, {of_term(1)});
  relay->submit(LeaderRelay::kFromPeer, {of_term(2)});
  simulation.run_for(2 * kPauseUs);
  EXPECT_EQ(learnt[3], Terms{2});
  EXPECT_EQ(learnt[4], (Terms{1, 2}));
}

TEST_F(LeaderRelayTest, FullRoundsDoNotWaitAndKeepTheOrder) {
  Terms terms;
  std::vector<Leadership> many;
  while (terms.size() < 3 * kRoundMax + 1) many.push_back(of_term(terms.emplace_back(terms.size())));
  relay->submit(LeaderRelay::kFromPeer, many);
  simulation.run_for(kPauseUs / 2);
  EXPECT_EQ(learnt[5].size(), 3 * kRoundMax);
  simulation.run_for(kPauseUs);
  EXPECT_EQ(learnt[5], terms);
}

TEST_F(LeaderRelayTest, NothingLeavesAfterAStop) {
  for (const std::uint64_t term : {1, 2}) {
    relay->submit(LeaderRelay::kFromPeer, {of_term(term)});
    simulation.run_for(kPauseUs / 4);
  }
  relay->stop();
  relay->submit(LeaderRelay::kFromPeer, {of_term(3)});
  simulation.run_for(2 * kPauseUs);
  EXPECT_EQ(learnt[0], Terms{1});
}

}  // namespace
}  // namespace kontiki::multiraft
