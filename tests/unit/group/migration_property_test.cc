// Groups whose members come and go with either protocol, while answers are lost and coordinators die.
#include "unit/group/reader.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki::group {
namespace {

class MixedRun {
 public:
  explicit MixedRun(std::uint64_t seed) : prng_(seed), world_({.initial_rebalance_delay_ms = 200}, seed) {
    world_.topics.topics["t"] = {kReadTopic, 1 + static_cast<std::int32_t>(prng_.below(9))};
    world_.topics.settings = {
        .consumer_session_timeout_ms = Reader::kSessionMs, .may_upgrade = true, .may_downgrade = true};
  }

  void disturb() {
    const std::uint64_t lot = prng_.below(160);
    if (lot == 0) favours_classic_ = !favours_classic_;
    if (readers_.empty() || (lot < 3 && readers_.size() < 4)) {
      add(prng_.chance(1, 4) ? std::optional("instance-" + std::to_string(born_)) : std::nullopt);
    } else if (lot < 5) {
      replace_or_remove();
    } else if (lot < 7) {
      fail_over();
    } else if (lot < 9) {
      world_.holding = true;
    } else if (lot < 10) {
      grow();
    } else if (lot < 16) {
      change_protocol();
    } else if (lot < 30) {
      world_.release(1);
      world_.holding = world_.holding && prng_.chance(2, 3);
    } else {
      readers_[prng_.below(readers_.size())].step(prng_.chance(1, 12));
    }
    world_.pump();
    world_.wait(20);
    check();
  }

  // Long enough for the sessions of the dead to end.
  void check_comes_to_rest() {
    world_.holding = false;
    for (int round = 0; round < 60; ++round) {
      for (Reader& reader : readers_) {
        reader.step();
        check();
      }
      world_.wait(500);
    }
    if (readers_.empty()) return;
    EXPECT_EQ(std::ssize(partitions_read(readers_)), world_.topics.topics.at("t").partitions);
    const GroupDescription group = world_.coordinator->describe("g");
    EXPECT_EQ(group.state, State::kStable);
    EXPECT_EQ(group.is_of_consumers, !std::ranges::all_of(readers_, &Reader::is_classic));
    EXPECT_EQ(group.members.size() + group.consumers.size(), readers_.size());
  }

  void grow() { world_.topics.set("t", {kReadTopic, world_.topics.topics.at("t").partitions + 1}); }

  std::size_t downgrades() const {
    return static_cast<std::size_t>(std::ranges::count_if(world_.log, [](const Entry& entry) {
      const auto command = decode(entry.payload.bytes());
      return command && std::holds_alternative<BecomeClassic>(*command);
    }));
  }

 private:
  // The classic protocol may leave a partition without a reader when a cooperative static member is replaced.
  void add(const std::optional<std::string>& instance) {
    using enum Reader::Kind;
    const bool is_classic = prng_.chance(favours_classic_ ? 5 : 2, 6);
    const Reader::Kind classic = instance || prng_.chance(1, 2) ? kEager : kCooperative;
    readers_.emplace_back(world_, is_classic ? classic : kConsumer, "m" + std::to_string(born_++), instance);
  }

  // An upgrade in the middle of a classic rebalance is too rare by chance.
  void change_protocol() {
    const auto consumer = std::ranges::find_if_not(readers_, &Reader::is_classic);
    if (consumer != readers_.end() && favours_classic_) {
      consumer->leave();
      readers_.erase(consumer);
    } else if (consumer == readers_.end()) {
      const bool is_awaited = world_.coordinator->describe("g").state == State::kCompletingRebalance;
      if (is_awaited || prng_.chance(1, 8))
        readers_.emplace_back(world_, Reader::Kind::kConsumer, "m" + std::to_string(born_++)).step();
    }
  }

  void replace_or_remove() {
    const auto victim = readers_.begin() + static_cast<std::ptrdiff_t>(prng_.below(readers_.size()));
    const auto instance = victim->instance();
    if (prng_.chance(5, 6)) victim->leave();
    readers_.erase(victim);
    if (instance && prng_.chance(3, 4)) add(instance);
  }

  // The next coordinator has only a snapshot.
  void fail_over() {
    Groups restored;
    ASSERT_TRUE(restored.restore(world_.groups.snapshot().bytes()));
    ASSERT_EQ(restored, world_.groups);
    world_.groups = restored;
    world_.new_leader();
  }

  void check() const {
    ASSERT_FALSE(is_read_twice(readers_));
    for (const Reader& reader : readers_)
      ASSERT_FALSE(reader.is_classic() && reader.fenced_with_partitions > 0) << reader.id;
  }

  Prng prng_;
  World world_;
  std::vector<Reader> readers_;
  int born_ = 0;
  bool favours_classic_ = true;
};

TEST(MigrationPropertyTest, NoPartitionHasTwoReadersAndEachHasOneInTheEnd) {
  constexpr std::uint64_t kSeeds = 150;
  std::size_t downgrades = 0;
  for (std::uint64_t seed = 1; seed <= kSeeds && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    MixedRun run(seed);
    for (int step = 0; step < 1500 && !HasFailure(); ++step) run.disturb();
    run.check_comes_to_rest();
    run.grow();
    run.check_comes_to_rest();
    downgrades += run.downgrades();
  }
  EXPECT_GT(downgrades, kSeeds / 2) << "the runs change the protocol";
}

}  // namespace
}  // namespace kontiki::group
