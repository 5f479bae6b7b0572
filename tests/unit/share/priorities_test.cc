// Priorities, in memory and with parked jobs.
#include "base/prng.h"
#include "unit/share/limited_world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace kontiki::share {
namespace {

// A digit names a level, from 0 for the highest.
struct LevelWorld : LimitedWorld {
  explicit LevelWorld(JobLimits limits = {}, std::size_t jobs_in_memory = 16'384)
      : LimitedWorld({}, jobs_in_memory) {
    limits.has_priorities = true;
    alter(limits);
  }
  void add(const std::string& levels, const std::optional<std::string>& key = {}, std::int64_t due_ms = 0) {
    for (const char digit : levels)
      records.push_back({.key = key, .due_ms = due_ms, .priority = static_cast<Priority>(digit - '0')});
  }
  const Written& written(Offset job) const { return records.at(static_cast<std::size_t>(job.value)); }
  // A worker asks after each step of the leader, until it gets jobs or the leader rests.
  std::vector<Offset> ask(std::int64_t count) {
    for (int step = 0; step < 100'000; ++step) {
      if (std::vector<Offset> got = take_jobs(count); !got.empty()) return got;
      commit();
      if (!tend(7) && applied == log.size()) return take_jobs(count);
    }
    ADD_FAILURE() << "the pager never rests";
    return {};
  }
  std::string levels(std::int64_t count) {
    std::string digits;
    for (const Offset job : ask(count)) digits += std::to_string(priority_number(written(job).priority));
    return digits;
  }
  std::vector<PriorityPlace> drain(std::int64_t count) {
    std::vector<PriorityPlace> all;
    for (auto got = ask(count); !got.empty(); got = ask(count))
      for (const Offset job : got) {
        all.push_back({written(job).priority, job});
        finish(job);
      }
    return all;
  }
};

TEST(Priorities, ATakeHasOnlyTheHighestLevel) {
  LevelWorld world;
  world.add("4231202");
  for (const char* expected : {"0", "1", "222", "3", "4", ""}) EXPECT_EQ(world.levels(10), expected);
}

TEST(Priorities, ParkedJobsGoByLevelAndAgeAtANewLeader) {
  LevelWorld world({}, 64);
  Prng prng(1);
  for (int job = 0; job < 4'000; ++job) world.add(std::to_string(1 + prng.below(4)));
  world.settle_down();
  EXPECT_LE(world.index().size(), 128u);
  const std::size_t pages = world.window().parked().pages().size();
  EXPECT_LE(pages, 4'000u / 12) << "pages are nearly full";
  world.add("0");
  world.elect();
  world.pages_read = 0;
  const std::vector<PriorityPlace> all = world.drain(5);
  EXPECT_EQ(all.size(), 4'001u);
  EXPECT_TRUE(std::ranges::is_sorted(all));
  EXPECT_LE(world.pages_read, 2 * pages);
}

TEST(Priorities, ParkedDelaysAndBackOffsKeepTheirLevelsAndHoldUpNobody) {
  LevelWorld world({}, 16);
  for (int round = 0; round < 50; ++round) world.add("310", {}, world.now_ms + 5'000);
  world.add(std::string(50, '1') + "42");
  for (int job = 0; job < 50; ++job) world.back_off(world.ask(1).at(0), 5'000);
  world.settle_down();
  EXPECT_EQ(world.levels(10), "2");
  world.commit();
  world.wait(6'000);
  world.commit();
  world.tend();
  const std::vector<PriorityPlace> all = world.drain(3);
  EXPECT_EQ(all.size(), 201u);
  EXPECT_TRUE(std::ranges::is_sorted(all, {}, &PriorityPlace::priority));
}

TEST(Priorities, AJobThatIsGivenBackStepsBackOnlyWithinItsLevel) {
  LevelWorld world;
  world.add("3311");
  const Offset job = world.ask(1).at(0);
  world.index().put_behind({{job, job}});
  world.release(job);
  EXPECT_EQ(world.ask(1), std::vector{job + 1});
  EXPECT_EQ(world.ask(1), std::vector{job});
}

TEST(Priorities, TheLevelsOfAKeyShareItsLimitAndTheHighestGetsTheFreePlace) {
  LevelWorld world({.key_concurrency = 1});
  world.add("33", "a");
  EXPECT_EQ(world.levels(9), "3");
  world.add("0", "a");
  world.add("4", "b");
  EXPECT_EQ(world.levels(9), "4");
  EXPECT_EQ(world.levels(9), "");
  world.finish(Offset(0));
  EXPECT_EQ(world.levels(9), "0");
  EXPECT_EQ(world.levels(9), "");
}

TEST(Priorities, KeysTakeTurnsWithinALevel) {
  LevelWorld world({.is_fair = true}, 16);
  world.add(std::string(100, '2'), "c");
  world.add(std::string(100, '1'), "a");
  world.add("111", "b");
  EXPECT_EQ(world.work(8), "abababaa");
  EXPECT_EQ(world.behind_key(), 0);
  EXPECT_EQ(world.work(96), std::string(95, 'a') + "c");
}

TEST(Priorities, TheReasonOfAPageHasItsLevel) {
  std::vector<int> bytes;
  for (const Priority level : kPriorities) {
    ByteWriter out;
    write_reason(out, Wait::kDelay, level);
    bytes.push_back(ByteReader(out.bytes()).fixed<std::uint8_t>());
  }
  EXPECT_EQ(bytes, (std::vector{0x12, 0x22, 0x02, 0x42, 0x52}));
  for (const std::byte wrong : {std::byte{0x05}, std::byte{0x30}, std::byte{0x60}}) {
    ByteReader in(Bytes(&wrong, 1));
    Page page;
    EXPECT_FALSE(read_reason(in, page.wait, page.priority));
  }
}

// Random jobs, verdicts, leaders and rules. No job overtakes a higher one, no limit is broken, and every job ends.
class RandomLevels {
 public:
  explicit RandomLevels(std::uint64_t seed) : prng_(seed), world_({}, prng_.chance(1, 2) ? 4 : 32) {
    alter();
  }

  void step() {
    const std::uint64_t lot = prng_.below(200);
    if (lot < 50) return send();
    if (lot < 90) return take();
    if (lot < 130) return settle();
    if (lot < 170) return void(world_.tend(static_cast<std::int64_t>(prng_.below(20))));
    world_.commit();
    EXPECT_EQ(world_.leader.broken_invariant(), "");
    if (lot < 195) return world_.wait(static_cast<std::int64_t>(prng_.below(400)));
    lot < 198 ? world_.elect_with_clock() : alter();
  }

  void drain() {
    for (int round = 0; world_.window().start() < world_.log_end(); ++round) {
      ASSERT_LT(round, 2'000) << "offset " << world_.window().start().value << " never ends";
      for (const Offset job : locked()) world_.finish(job);
      world_.settle_down();
      ASSERT_LE(world_.index().size(), 8 * world_.budget.jobs + 40);
      take();
      world_.wait(250);
    }
  }

 private:
  void alter() {
    if (!limits_.has_priorities) levels_from_ = world_.log_end();
    limits_ = {.is_fair = prng_.chance(1, 3), .has_priorities = prng_.chance(5, 6)};
    if (prng_.chance(1, 2)) limits_.key_concurrency = static_cast<std::int32_t>(1 + prng_.below(3));
    if (prng_.chance(1, 3)) limits_.key_rate = {static_cast<std::int32_t>(1 + prng_.below(4)), 1'000};
    world_.is_ordered = !limits_.has_priorities && prng_.chance(1, 2);
    world_.alter(limits_);
  }

  void send() {
    for (std::uint64_t left = prng_.below(6); left > 0; --left) {
      ParkingWorld::Written job{.priority = kPriorities.at(prng_.below(kPriorities.size()))};
      if (!prng_.chance(1, 8)) job.key = prng_.chance(1, 3) ? "hot" : std::to_string(prng_.below(12));
      if (prng_.chance(1, 5)) job.due_ms = world_.now_ms + static_cast<std::int64_t>(prng_.below(3'000));
      job.has_long_delay = job.key && job.due_ms > 0 && prng_.chance(1, 2);
      if (job.due_ms == 0) due_.insert(world_.log_end());
      world_.records.push_back(job);
    }
  }

  std::vector<Offset> locked() const {
    std::vector<Offset> jobs;
    for (const auto& [first, range] : world_.window().ranges())
      for (Offset at = first; range.state == State::kAcquired && at <= range.last; ++at) jobs.push_back(at);
    return jobs;
  }

  void take() {
    std::map<std::string, std::int64_t> rooms{{"-", 1'000}};
    for (const ParkingWorld::Written& job : world_.records)
      if (job.key) rooms[*job.key] = limits_.key_concurrency == kNoJobLimit ? 1'000 : limits_.key_concurrency;
    for (const Offset job : locked()) --rooms[world_.key_at(job)];
    for (auto& [key, room] : rooms)
      if (key != "-" && world_.key_rate != nullptr)
        room = std::min(room, world_.key_rate->tokens(hash_of_key(key, 7), world_.now_ms));
    Priority best = Priority::kLowest;
    for (const Offset job : due_)
      if (job >= levels_from_ && rooms[world_.key_at(job)] > 0)
        best = std::min(best, world_.written(job).priority);
    const auto count = static_cast<std::int64_t>(1 + prng_.below(6));
    for (const Offset job :
         prng_.chance(1, 2) ? world_.ask(count) : world_.take_jobs(count, prng_.chance(1, 3))) {
      due_.erase(job);
      EXPECT_GE(--rooms[world_.key_at(job)], 0) << job.value;
      EXPECT_TRUE(!limits_.has_priorities || job < levels_from_ || world_.written(job).priority <= best)
          << job.value;
    }
  }

  void settle() {
    const std::vector<Offset> jobs = locked();
    if (jobs.empty()) return;
    const Offset job = jobs[prng_.below(jobs.size())];
    const std::uint64_t lot = prng_.below(10);
    if (lot >= 5) return world_.finish(job);
    if (lot >= 2) return world_.back_off(job, static_cast<std::int32_t>(1 + prng_.below(3'000)));
    if (lot == 0) world_.index().put_behind({{job, job}});
    world_.release(job);
    due_.insert(job);
  }

  Prng prng_;
  LevelWorld world_;
  JobLimits limits_;
  std::set<Offset> due_;   // jobs that surely wait for no time and are with nobody
  Offset levels_from_{0};  // earlier jobs may count as normal
};

TEST(Priorities, RandomRunsKeepLevelsAndLimitsAndFinishEveryJob) {
  for (std::uint64_t seed = 1; seed <= 90 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomLevels run(seed);
    for (int step = 0; step < 500 && !HasFailure(); ++step) run.step();
    run.drain();
  }
}

}  // namespace
}  // namespace kontiki::share
