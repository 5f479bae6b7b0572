// The limits of keys and fairness, in memory and with parked jobs.
#include "base/prng.h"
#include "share/verdict.h"
#include "unit/share/limited_world.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <string>
#include <vector>

namespace kontiki::share {
namespace {

TEST(KeyLimits, ConcurrencyCountsLocksAndNoBackOffs) {
  LimitedWorld world({.key_concurrency = 2});
  world.send("aaaab---");
  EXPECT_EQ(world.behind_key(), 2);
  EXPECT_EQ(world.hold(10), "aab---");
  EXPECT_EQ(world.hold(10), "");
  EXPECT_EQ(world.index().key_wait(Offset(2)).reason, KeyWait::kConcurrency);
  world.back_off(Offset(0), 60'000);
  EXPECT_TRUE(world.index().take_news());
  EXPECT_EQ(world.hold(10), "a");
  world.finish(Offset(1));
  EXPECT_EQ(world.hold(10), "a");
}

TEST(KeyLimits, ANewLeaderCountsTheLocksBeforeItHandsOutAJob) {
  LimitedWorld world({});
  world.send("aa");
  EXPECT_EQ(world.hold(2), "aa");
  world.release(Offset(0));
  world.commit();
  world.alter({.key_concurrency = 1});
  world.elect();
  world.read_records(1);
  EXPECT_TRUE(world.take_jobs(1).empty());
  EXPECT_EQ(world.hold(1), "");
  world.finish(Offset(1));
  EXPECT_EQ(world.hold(1), "a");
}

TEST(KeyLimits, ARateHoldsOnlyItsKeyAndCountsRetries) {
  LimitedWorld world({.key_rate = {1, 1'000}});
  world.send("aaab");
  EXPECT_EQ(world.hold(10), "ab");
  world.release(Offset(0));
  world.send("c");
  EXPECT_EQ(world.hold(10), "c");
  EXPECT_EQ(world.index().key_wait(Offset(1)).left_ms, 1'001);
  EXPECT_EQ(world.index().key_queues().next_opening_ms(), world.now_ms + 1'001);
  world.wait(1'000);
  EXPECT_EQ(world.hold(10), "");
  world.wait(1);
  EXPECT_EQ(world.hold(10), "a");
}

TEST(KeyLimits, SeveralOfAnOrderedKeyStayWithinItsLimit) {
  for (const bool is_fair : {false, true}) {
    LimitedWorld world({.key_concurrency = 2, .is_fair = is_fair});
    world.is_ordered = true;
    world.send("aaabbb");
    EXPECT_EQ(world.hold(10, true), "aabb");
    EXPECT_EQ(world.hold(10, true), "");
  }
}

TEST(KeyLimits, AJobThatAlwaysFailsLetsTheOthersOfItsKeyPass) {
  LimitedWorld world({.key_concurrency = 1});
  world.send("aaaa");
  for (int take = 0; take < 8; ++take) {
    world.settle_down();
    const Offset job = world.take_jobs(1).at(0);
    job == Offset(0) ? world.release(job) : world.finish(job);
  }
  EXPECT_EQ(world.window().finished_records(), 3);
}

TEST(KeyLimits, SnoozingJobsTakeTurnsWithTheFreshOnesOfTheirKey) {
  LimitedWorld world({.key_rate = {1, 1'000}});
  world.send(std::string(12, 'a'));
  // The first six jobs snooze for ever. They would be due for each token.
  std::string turns;
  for (int take = 0; take < 24; ++take) {
    world.settle_down();
    const Offset job = world.take_jobs(1).at(0);
    turns += job < Offset(6) ? 's' : 'f';
    world.change({job < Offset(6) ? Part{job, job, State::kBackingOff, 0, Cause::kNone, 10}
                                  : Part{job, job, State::kFinished}});
    world.settle_down();
    world.wait(1'001);
  }
  EXPECT_EQ(world.window().finished_records(), 6) << turns;
  EXPECT_FALSE(turns.contains("fff")) << turns;
}

TEST(KeyLimits, ALateExtensionNeedsRoom) {
  LimitedWorld world({});
  world.send("a");
  world.hold(1);
  world.release(Offset(0));
  const Verdicts late{.member = "m", .kind = VerdictKind::kExtend, .records = {{Offset(0), 1}}};
  for (const bool has_room : {false, true}) {
    const Ruled ruled = rule(world.leader.live(), world.name, late, world.settings, Offset(0),
                             [=](Offset) { return has_room; });
    EXPECT_EQ(ruled.rulings.at(0), has_room ? Ruling::kDoneLate : Ruling::kOvertaken);
    EXPECT_EQ(ruled.change.is_empty(), !has_room);
  }
}

TEST(KeyLimits, KeysWithoutATokenLeaveTheMemoryAndComeBackWithOne) {
  LimitedWorld world({.key_rate = {1, 60'000}}, 16);
  for (int job = 0; job < 400; ++job) world.records.push_back({.key = std::to_string(job % 200)});
  const auto work_off = [&] {
    int jobs = 0;
    while (!world.work(1).empty()) ++jobs;
    return jobs;
  };
  EXPECT_EQ(work_off(), 200);
  EXPECT_LE(world.index().size(), 16u);
  EXPECT_EQ(world.behind_key(), 200);
  world.wait(60'001);
  EXPECT_EQ(work_off(), 200);
}

TEST(KeyLimits, JobsThatWereParkedWithoutTheirKeyObeyANewLimit) {
  LimitedWorld world({}, 4);
  world.send(std::string(60, 'a'));
  world.settle_down();
  for (const Offset job : world.take_jobs(60)) world.back_off(job, 5'000 + static_cast<int>(job.value));
  world.settle_down();
  ASSERT_GT(world.window().parked().offsets().count(), 50);
  world.alter({.key_concurrency = 2});
  world.settle_down();
  world.wait(6'000);
  EXPECT_EQ(world.hold(60), "aa");
  EXPECT_EQ(world.hold(60), "");
  EXPECT_EQ(world.behind_key(), 58);
}

TEST(Fairness, KeysTakeTurnsAndKeylessJobsShareOne) {
  LimitedWorld world({.is_fair = true});
  world.send("aaaaaa----bb");
  EXPECT_EQ(world.behind_key(), 0);
  EXPECT_EQ(world.work(13), "a-ba-ba-a-aa");
}

TEST(Fairness, TheOddJobOfAnAnswerGoesToEachKeyInTurn) {
  LimitedWorld world({.is_fair = true});
  world.send("aaaaaaaabbbbbbbb");
  EXPECT_EQ(world.work(4, 3), "aababbaababb");
}

TEST(Fairness, AKeyThatAnAnswerHadNoRoomForComesNext) {
  LimitedWorld world({.is_fair = true});
  world.send("aaaaaaaab");
  world.settle_down();
  EXPECT_EQ(world.keys_of(world.take_jobs(4, false, Offset(2))), "aa");
  EXPECT_EQ(world.hold(4), "b");
  EXPECT_EQ(world.hold(4), "aaaa");
}

TEST(Fairness, OrderStillHolds) {
  LimitedWorld world({.is_fair = true});
  world.is_ordered = true;
  world.send("aaa--b");
  EXPECT_EQ(world.hold(10), "a--b");
}

TEST(Fairness, AQuietKeyIsNextBehindADeepBacklogAndALoneKeyFillsAnswers) {
  LimitedWorld world({.is_fair = true}, 256);
  world.send(std::string(5'000, 'a'));
  world.settle_down();
  EXPECT_LE(world.index().size(), 256u);
  world.elect();
  world.send("b");
  const std::string first = world.work(2);
  EXPECT_TRUE(first == "ab" || first == "ba") << first;
  EXPECT_EQ(world.work(50, 30).size(), 1'500u);
}

TEST(Fairness, MoreKeysThanFitInMemoryAllGetTurns) {
  LimitedWorld world({.is_fair = true}, 16);
  for (int job = 0; job < 2'000; ++job) world.records.push_back({.key = std::to_string(job / 20)});
  std::map<std::string, int> turns;
  for (int take = 0; take < 500; ++take) ++turns[world.work(1)];
  EXPECT_EQ(turns.size(), 100u);
  EXPECT_FALSE(turns.contains(""));
}

// Random jobs, verdicts, leaders and changes of the rules. No limit is broken, memory is bounded, and every job ends.
class RandomLimits {
 public:
  explicit RandomLimits(std::uint64_t seed) : prng_(seed), world_({}, prng_.chance(1, 2) ? 4 : 32) {
    alter();
  }

  void step() {
    const std::uint64_t lot = prng_.below(100);
    if (lot < 25) return send();
    if (lot < 45) return take();
    if (lot < 70) return settle();
    if (lot < 85) return void(world_.tend(static_cast<std::int64_t>(prng_.below(20))));
    world_.commit();
    if (lot < 96) return world_.wait(static_cast<std::int64_t>(prng_.below(400)));
    lot < 98 ? world_.elect_with_clock() : alter();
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
    limits_ = {.is_fair = prng_.chance(1, 2)};
    if (prng_.chance(1, 2)) limits_.key_concurrency = static_cast<std::int32_t>(1 + prng_.below(3));
    if (prng_.chance(1, 2)) limits_.key_rate = {static_cast<std::int32_t>(1 + prng_.below(4)), 1'000};
    world_.is_ordered = prng_.chance(1, 4);
    world_.alter(limits_);
    deliveries_.clear();
  }

  void send() {
    for (std::uint64_t left = prng_.below(4); left > 0; --left) {
      ParkingWorld::Written job;
      if (!prng_.chance(1, 8)) job.key = prng_.chance(1, 3) ? "hot" : std::to_string(prng_.below(30));
      if (prng_.chance(1, 5)) job.due_ms = world_.now_ms + static_cast<std::int64_t>(prng_.below(3'000));
      job.has_long_delay = job.key && job.due_ms > 0 && prng_.chance(1, 2);
      if (prng_.chance(1, 10)) job.expires_ms = world_.now_ms + static_cast<std::int64_t>(prng_.below(5'000));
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
    for (const Offset job :
         world_.take_jobs(static_cast<std::int64_t>(1 + prng_.below(8)), prng_.chance(1, 3))) {
      const std::string key = world_.key_at(job);
      if (key == "-") continue;
      const auto locks =
          std::ranges::count_if(locked(), [&](Offset one) { return world_.key_at(one) == key; });
      EXPECT_TRUE(limits_.key_concurrency == kNoJobLimit || locks <= limits_.key_concurrency) << job.value;
      std::vector<std::int64_t>& times = deliveries_[key];
      times.push_back(world_.now_ms);
      for (std::size_t i = 0; limits_.key_rate.is_set() && i < times.size(); ++i)
        EXPECT_LE(static_cast<std::int64_t>(times.size() - i) * 1'000,
                  limits_.key_rate.jobs * (world_.now_ms - times[i] + 1'000));
    }
  }

  void settle() {
    const std::vector<Offset> jobs = locked();
    if (jobs.empty()) return;
    const Offset job = jobs[prng_.below(jobs.size())];
    const std::uint64_t lot = prng_.below(10);
    if (lot == 0) world_.index().put_behind({{job, job}});
    if (lot < 2) return world_.release(job);
    lot < 5 ? world_.back_off(job, static_cast<std::int32_t>(1 + prng_.below(3'000))) : world_.finish(job);
  }

  Prng prng_;
  LimitedWorld world_;
  JobLimits limits_;
  std::map<std::string, std::vector<std::int64_t>> deliveries_;
};

TEST(KeyLimits, RandomRunsKeepTheLimitsAndFinishEveryJob) {
  for (std::uint64_t seed = 1; seed <= 60 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    RandomLimits run(seed);
    for (int step = 0; step < 500; ++step) run.step();
    run.drain();
  }
}

}  // namespace
}  // namespace kontiki::share
