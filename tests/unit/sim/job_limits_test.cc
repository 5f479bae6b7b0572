// The checker of a queue's limits, shown right and broken logs.

#include "sim/check/job_limits.h"

#include "model/record_headers.h"
#include "partition/command.h"

#include <gmock/gmock.h>

#include <vector>

namespace kontiki::sim {
namespace {

// Offsets 0 to 19 have the key "a", and offset 20 has "b" and is high. A worker gets the first `count`, one after the other.
std::string verdict_on_takes(const JobLimits& limits, int count, std::int64_t every_us) {
  FoundLog log;
  std::vector<std::int64_t> applied_us;
  const auto add = [&](EntryKind kind, Slice payload) {
    Entry& entry = log.entries.emplace_back();
    entry.header.kind = kind;
    entry.header.index = Index(log.entries.size());
    entry.payload = std::move(payload);
    applied_us.push_back(std::ssize(log.entries) * every_us);
  };
  std::vector<NewRecord> jobs(20, NewRecord(0, as_bytes("a"), as_bytes("v")));
  jobs.emplace_back(0, as_bytes("b"), as_bytes("v")).add({"x-opt-priority", as_bytes("high")});
  add(EntryKind::kData, batch_from(jobs));
  for (Offset at(0); at.value < count; ++at)
    add(EntryKind::kCommand,
        partition::encode(share::Change{
            .group = "g", .start = {}, .lock = {"m", 1}, .parts = {{at, at, share::State::kAcquired, 1}}}));
  return judge_job_limits({}, log, applied_us,
                          {.limits = limits, .are_clocks_right = true, .turns_from_us = 0});
}

TEST(JobLimitsCheck, EachLimitIsJudged) {
  using testing::HasSubstr;
  EXPECT_EQ(verdict_on_takes({{2, 1'000}, 20, {2, 1'000}, 20}, 20, 500'000), "");
  EXPECT_THAT(verdict_on_takes({.rate = {2, 1'000}}, 20, 400'000), HasSubstr("the rate of the queue"));
  EXPECT_THAT(verdict_on_takes({.key_rate = {2, 1'000}}, 20, 400'000), HasSubstr("the rate of its key"));
  EXPECT_EQ(verdict_on_takes({.rate = {100, 1'000}}, 11, 1), "");
  EXPECT_THAT(verdict_on_takes({.rate = {100, 1'000}}, 12, 1), HasSubstr("the rate of the queue"));
  EXPECT_THAT(verdict_on_takes({.concurrency = 3}, 4, 1), HasSubstr("is lock 4 of the queue"));
  EXPECT_THAT(verdict_on_takes({.key_concurrency = 3}, 4, 1), HasSubstr("is lock 4 of its key"));
  EXPECT_EQ(verdict_on_takes({.is_fair = true}, 8, 500'000), "");
  EXPECT_THAT(verdict_on_takes({.is_fair = true}, 9, 500'000), HasSubstr("the ready key b none"));
  EXPECT_EQ(verdict_on_takes({.has_priorities = true}, 2, 500'000), "");
  EXPECT_THAT(verdict_on_takes({.has_priorities = true}, 3, 500'000), HasSubstr("overtakes offset 20"));
}

}  // namespace
}  // namespace kontiki::sim
