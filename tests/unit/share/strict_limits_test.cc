// A rate holds in every period and for any number of keys. No retry starves, and a later order covers parked jobs.
#include "base/prng.h"
#include "share/spent_keys.h"
#include "unit/share/limited_world.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <deque>
#include <map>

namespace kontiki::share {
namespace {

std::int64_t drain_bucket(RateLimit& limit, KeyHash key, std::int64_t now_ms) {
  const std::int64_t count = limit.tokens(key, now_ms);
  if (count > 0) limit.reserve(key, count, Index(1), now_ms);
  limit.applied(Index(1), now_ms);
  return count;
}

template <class State>
State through_bytes(const State& state, State empty = {}) {
  ByteWriter out;
  state.write(out);
  const Slice saved = out.take();
  ByteReader in(saved.bytes());
  EXPECT_TRUE(empty.read(in) && in.at_end());
  return empty;
}

TEST(StrictRate, NoPeriodHasMoreThanATenthAboveIt) {
  for (const char* text :
       {"1/s", "9/s", "10/s", "19/m", "100/s", "100/m", "100/h", "1000/d", "5/10s", "7/31d"}) {
    const JobRate rate = parse_job_rate(text).value();
    EXPECT_EQ(job_rate_text(rate), text);
    RateLimit limit(rate);
    std::deque<std::int64_t> period;
    for (std::int64_t now_ms = 0; now_ms < 3 * rate.per_ms; now_ms += rate.per_ms / 500) {
      period.insert(period.end(), static_cast<std::size_t>(drain_bucket(limit, 7, now_ms)), now_ms);
      while (!period.empty() && period.front() <= now_ms - rate.per_ms) period.pop_front();
      ASSERT_LE(std::ssize(period) * 10, rate.jobs * 11) << text;
    }
    EXPECT_GE(std::ssize(period), rate.jobs - 1) << text;
  }
  for (const char* text : {"5/0s", "5/-1s", "5/32d", "5/10", "5/10ms", "5/", "5/1.5s", "5/9999999999s"})
    EXPECT_FALSE(parse_job_rate(text)) << text;
}

TEST(StrictRate, ALowerOneGivesNoKeyMoreTokens) {
  RateLimit limit({100, 60'000});
  for (KeyHash key = 2; key < 2'000; ++key) drain_bucket(limit, key, 0);
  limit.change({3'000, 3'600'000}, 700);
  EXPECT_EQ(limit.tokens(2, 700), 1);
  EXPECT_EQ(limit.tokens(1'999, 700), 1);
  EXPECT_EQ(limit.tokens(5'000, 700), 10);
  EXPECT_EQ(limit.tokens(2, 6'700), 6);
}

// KONTIKI_KEYS=5000000 runs it at full size.
TEST(StrictRate, EachOfManyKeysHasItsOwnTimeUnderTheNextLeaderToo) {
  const char* wanted = std::getenv("KONTIKI_KEYS");
  const std::size_t keys = wanted == nullptr ? 20'000 : std::stoul(wanted);
  const auto key = [](std::size_t number) { return hash_of_key(std::to_string(number), 1); };
  RateLimit limit({1, 3'600'000}), next({1, 3'600'000});
  SpentKeys spent;
  Change take{.group = "g", .start = {}, .lock = {}, .parts = {}, .decided_ms = 1};
  for (std::size_t number = 0; number < keys; ++number) {
    ASSERT_EQ(drain_bucket(limit, key(number), 0), 1);
    take.spent.push_back({key(number) | kInSpentKeys, 3'600'000});
  }
  spent.apply(take);
  EXPECT_LE(2 * spent.find("g")->memory_bytes(), 28 * keys);
  next.begin_from(*through_bytes(spent).find("g"), 0, 0);
  for (const RateLimit* one : {&limit, &next})
    for (std::size_t number = 0; number < 2 * keys; number += 7)
      ASSERT_EQ(one->tokens(key(number), 3'599'000), number < keys ? 0 : 1);
  spent.apply({.group = "g", .start = {}, .lock = {}, .parts = {}, .decided_ms = 3'700'000});
  EXPECT_TRUE(spent.is_empty());
}

TEST(SpentKeys, ItsBytesStayAsTheyAre) {
  using namespace std::string_view_literals;
  SpentKeys spent;
  spent.apply(
      {.group = "g", .start = {}, .lock = {}, .parts = {}, .spent = {{5 | kInSpentKeys, 0x700000006}}});
  ByteWriter out;
  spent.write(out);
  EXPECT_EQ(out.take().text(),
            "\1\0\0\0\1\0\0\0g\0\0\0\0\0\0\0\0\6\0\0\0\7\0\0\0\1\0\0\0\5\0\0\0\0\0\7\0\6\0\0\0"sv);
}

TEST(KeyTimes, ARestoredReplicaStaysEqualAndOnlyTheBoundCostsATime) {
  for (const std::size_t bound : {700u, 10'000u}) {
    KeyTimes times(bound), restored(bound);
    std::map<KeyHash, std::int64_t> model;
    Prng prng(bound);
    for (std::int64_t now_ms = 0; now_ms < 5'000; ++now_ms) {
      const KeyHash key = prng.below(4'000) << 30;
      model[key] = now_ms + static_cast<std::int64_t>(prng.below(3'000));
      for (KeyTimes* one : {&times, &restored}) {
        one->sweep(8, now_ms);
        one->set(key, model[key]);
      }
      if (now_ms % 500 == 0) restored = through_bytes(restored, KeyTimes(bound));
    }
    EXPECT_EQ(times.broken_invariant(), "");
    EXPECT_TRUE(times == restored);
    EXPECT_LT(times.size(), 1'500u);
    for (const auto& [key, ms] : model) ASSERT_TRUE(bound == 700 || ms < 5'000 || times.find(key) == ms);
  }
}

TEST(Retries, NoneStarvesBehindABusyKey) {
  for (const JobLimits limits :
       {JobLimits{}, {.key_concurrency = 2}, {.key_rate = {1, 1'000}}, {.is_fair = true}})
    for (const int count : {1, 100})
      for (const int tries : {1, 6}) {
        LimitedWorld world(limits);
        world.is_ordered = limits == JobLimits();
        world.send(std::string(500, 'a') + "bc");
        world.change({{Offset(500), Offset(501), State::kAvailable, static_cast<std::int16_t>(tries)}});
        for (int take = 0; take < 6; ++take) {
          world.wait(2'000);
          world.settle_down();
          Acquisition choice(world.leader.live(), "g", {"m", 1}, world.settings, count, Offset(0),
                             {.index = &world.index(), .end = world.log_end()});
          choice.take(world.log_end() - 1);
          world.index().pass_over(choice.passed_over());
          world.change(choice.acquired(), {"m", 30'000});
          world.accept(choice.acquired());
        }
        EXPECT_EQ(world.window().unfinished_in(Offset(500), Offset(502)), 0) << count << " " << tries;
      }
}

// Takes and elections come between the steps in which the leader reads the keys.
TEST(LaterOrder, NoJobOvertakesOneThatWasParkedWithoutItsKey) {
  for (std::uint64_t seed = 0; seed < 12; ++seed) {
    Prng prng(seed);
    LimitedWorld world({}, 4);
    const std::string keys = "abcdefgh-ijklmnop-qrstuvwx-";
    world.send(keys + keys);
    world.settle_down();
    for (const Offset job : world.take_jobs(99))
      prng.chance(1, 2) ? world.release(job) : world.back_off(job, 5'000 + static_cast<int>(job.value));
    world.settle_down();
    ASSERT_GT(world.window().parked().offsets().count(), 10);
    world.is_ordered = true;
    world.alter({.is_fair = seed % 3 == 0});
    world.send(keys);
    for (int step = 0; world.window().start() < world.log_end(); ++step) {
      ASSERT_LT(step, 2'000) << seed;
      world.tend(static_cast<std::int64_t>(prng.below(40)));
      for (const Offset job : world.take_jobs(3)) {
        const Offset before = job - std::ssize(keys);
        ASSERT_TRUE(before < Offset(0) || world.key_at(job) == "-" ||
                    world.window().part_from(before).state == State::kFinished)
            << seed << " " << job.value;
        world.finish(job);
      }
      world.commit();
      world.wait(25);
      if (prng.chance(1, 60)) world.elect_with_clock();
    }
  }
}

TEST(LaterOrder, JobsWithoutAKeyAreReadOnce) {
  LimitedWorld world({}, 4);
  world.send(std::string(40, '-'));
  world.settle_down();
  for (const Offset job : world.take_jobs(40)) world.back_off(job, 5'000 + static_cast<int>(job.value));
  world.settle_down();
  world.is_ordered = true;
  world.alter({});
  for (int round = 0; round < 20; ++round) {
    world.settle_down();
    world.wait(100);
  }
  ASSERT_GT(world.window().parked().offsets().count(), 30);
  const std::size_t entries = world.log.size();
  world.elect_with_clock();
  world.settle_down();
  EXPECT_EQ(world.log.size(), entries);
}

}  // namespace
}  // namespace kontiki::share
