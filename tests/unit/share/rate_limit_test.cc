// A rate: its text, its buckets, and what the next leader knows of them.
#include "share/index/rate_limit.h"

#include "base/prng.h"
#include "unit/share/world.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki::share {
namespace {

std::int64_t take_tokens(RateLimit& limit, KeyHash key, std::int64_t now_ms) {
  const std::int64_t count = limit.tokens(key, now_ms);
  if (count > 0) limit.reserve(key, count, Index(1), now_ms);
  limit.applied(Index(1), now_ms);
  return count;
}

TEST(JobRate, TextIsReadWholeOrRefused) {
  for (const char* text : {"1/s", "5/m", "10000000/h", "unlimited"})
    EXPECT_EQ(parse_job_rate(text).transform(job_rate_text), text);
  for (const char* text :
       {"", "5", "0/s", "-1/s", "1.5/s", "5/w", "5/s ", "/s", "10000001/s", "99999999999/s"})
    EXPECT_FALSE(parse_job_rate(text)) << text;
  Prng prng(1);
  for (int round = 0; round < 20'000; ++round) {
    std::string text;
    for (std::uint64_t left = prng.below(6); left > 0; --left) text += "019-/smh "[prng.below(9)];
    if (const auto rate = parse_job_rate(text)) {
      EXPECT_TRUE(rate->jobs > 0 && parse_job_rate(job_rate_text(*rate)) == rate) << text;
    }
  }
}

TEST(RateLimit, ABacklogGetsTheRateAndNoSpanGetsMoreThanTheBound) {
  for (const JobRate rate : {JobRate{1, 1'000}, {10, 1'000}, {20'000, 1'000}, {7, 60'000}, {1, 3'600'000}}) {
    RateLimit limit(rate);
    std::int64_t jobs = 0, now_ms = 0;
    for (; now_ms <= 20 * rate.per_ms; now_ms += rate.per_ms / 100) {
      jobs += take_tokens(limit, kWholeQueue, now_ms);
      ASSERT_LE(jobs * rate.per_ms, rate.jobs * (now_ms + rate.per_ms));
    }
    EXPECT_GE(jobs, 19 * rate.jobs);
    EXPECT_LE(take_tokens(limit, kWholeQueue, 100 * now_ms), rate.jobs);
  }
}

TEST(RateLimit, TokensCountFromTheirCommit) {
  RateLimit limit({100, 10'000});
  limit.reserve(kWholeQueue, 10, Index(5), 0);
  limit.applied(Index(4), 5'000);
  EXPECT_EQ(limit.tokens(kWholeQueue, 5'000), 0);
  limit.applied(Index(5), 5'000);
  EXPECT_EQ(limit.time_of_tokens_ms(kWholeQueue, 1, 5'000), 5'101);
}

TEST(RateLimit, AHigherRateActsAtOnce) {
  RateLimit limit({1, 3'600'000});
  EXPECT_EQ(take_tokens(limit, 7, 0), 1);
  limit.change({100, 1'000}, 10);
  EXPECT_EQ(limit.tokens(7, 20), 1);
}

TEST(RateLimit, ANewLeaderBeginsWithEmptyBuckets) {
  RateLimit limit({100, 10'000});
  limit.begin_empty(500);
  EXPECT_EQ(limit.tokens(7, 600), 0);
  EXPECT_EQ(limit.tokens(7, 701), 2);
}

TEST(RateLimit, ASlowRateGoesOnFromTheSavedTimes) {
  World world;
  world.begin("g", Offset(0));
  Change take{
      .group = "g", .start = {}, .lock = {"m", 1}, .parts = {{Offset(0), Offset(0), State::kAcquired, 1}}};
  take.decided_ms = 1'000'000;
  take.spent = {{7, 1'060'000}, {8, 900'000}};
  world.propose(take);
  world.commit();
  ByteWriter out;
  world.replicated.write(out, Form::kLong);
  world.replicated.write_spent(out);
  const Slice saved = out.take();
  ByteReader in(saved.bytes());
  Groups restored;
  ASSERT_TRUE(restored.read(in, Form::kLong) && restored.read_spent(in) && in.at_end());
  EXPECT_EQ(restored, world.replicated);
  const Spent& spent = restored.find("g")->spent();
  EXPECT_EQ(spent.full_ms().size(), 1u);

  RateLimit limit({1, 60'000});
  limit.begin_from(spent, true, 0, 1'040'000);
  EXPECT_EQ(limit.time_of_tokens_ms(7, 1, 0), 20'000 + kClocksDifferMs);
  EXPECT_EQ(limit.tokens(9, 0), 1);
  limit.begin_from(spent, true, 0, 5);  // a clock that is far behind
  EXPECT_EQ(limit.time_of_tokens_ms(7, 1, 0), 60'000);
}

TEST(RateLimit, KeysBeyondTheBoundsGetNoTokenEarly) {
  RateLimit limit({1, 3'600'000});
  Spent spent;
  for (KeyHash key = 2; key < Spent::kKeysMax + 10; ++key) {
    const SpentUntil time{key, limit.reserve(key, 1, Index(1), 0)};
    limit.applied(Index(1), 0);
    spent.note({&time, 1}, 0);
  }
  EXPECT_EQ(limit.tokens(2, 3'599'000), 0);
  EXPECT_EQ(spent.full_ms().size(), Spent::kKeysMax);
  RateLimit next({1, 3'600'000});
  next.begin_from(spent, true, 0, 0);
  EXPECT_EQ(next.tokens(2, 3'599'000), 0);
}

}  // namespace
}  // namespace kontiki::share
