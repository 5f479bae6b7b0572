// A removed record no longer shows in lookups by time, and a removed job loses its error.

#include "broker/log/time_lookup.h"
#include "broker/queue/share_host.h"
#include "unit/broker/aging_topic.h"

namespace kontiki::broker {
namespace {

class RemovedRecords : public AgingTopic {
 protected:
  std::optional<std::int64_t> first_since(std::int64_t ms) {
    TimeLookup lookup = TimeLookup::since(ms);
    const TimeLookup::Step step = lookup.next(host(leader()).partition_log());
    EXPECT_FALSE(step.pending);
    return step.found ? std::optional(step.found->offset.value) : std::nullopt;
  }
  // The queue gets two jobs. One of them is rejected, and the other one waits for its retry.
  void fail_jobs(std::int64_t rejected) {
    world.create_topic("t", 1, 3, {{"queue.enable", "true"}, {"retention.finished.ms", "300000"}});
    put("k", "first");
    put("k", "second");
    std::int64_t taken = 0;
    for (int round = 0; round < 20 && taken < 2; ++round, run(1))
      host(leader()).share()->take(
          {.group = "t", .member = "w", .records_max = 10, .bytes_max = 1u << 20, .lock_ms = 60'000},
          [&](kafka::ErrorCode, const ShareAnswer& answer) { taken += share::records_in(answer.acquired); });
    ASSERT_EQ(taken, 2);
    rule(share::VerdictKind::kReject, rejected, "no mailbox for ada");
    rule(share::VerdictKind::kRelease, 1 - rejected, "timeout");
  }
  void rule(share::VerdictKind kind, std::int64_t job, const std::string& reason) {
    share::Verdicts verdicts{.member = "w", .kind = kind};
    verdicts.records.push_back({Offset(job), 1, reason});
    host(leader()).share()->rule("t", verdicts, [](kafka::ErrorCode, const auto&) {});
  }
  void expect_error_goes_with(std::int64_t job) {
    run(290);
    EXPECT_EQ(host(0).partition().job_notes().error_of(Offset(job)), "no mailbox for ada");
    run(310 + kCheckS);
    for (std::size_t i = 0; i < world.size(); ++i) {
      EXPECT_EQ(host(i).partition().job_notes().error_of(Offset(job)), "");
      EXPECT_EQ(host(i).partition().job_notes().error_of(Offset(1 - job)), "timeout");
    }
  }
};

TEST_F(RemovedRecords, ALookupByTimePassesABatchThatHasLostItsNewestRecord) {
  world.create_topic("t", 1, 3, {{"cleanup.policy", "compact"}, {"max.compaction.lag.ms", "60000"}});
  const std::int64_t ms = now_ms() - 10'000;
  send(build_batch(std::vector<RecordToBuild>{{"a", "1", ms}, {"c", "1", ms + 1000}, {"b", "1", ms + 5000}}));
  send(build_batch(std::vector<RecordToBuild>{{"b", "2", ms + 3000}}));
  run(60 + kCheckS);
  ASSERT_EQ(values_on(leader()), (Values{{0, "1"}, {1, "1"}, {3, "2"}}));
  EXPECT_EQ(first_since(ms + 500), 1);
  EXPECT_EQ(first_since(ms + 1500), 3);
  EXPECT_EQ(first_since(ms + 4000), std::nullopt);
}

TEST_F(RemovedRecords, AnErrorGoesWithItsJob) {
  fail_jobs(0);
  expect_error_goes_with(0);
}

TEST_F(RemovedRecords, SoDoesOneBehindAJobThatWaits) {
  fail_jobs(1);
  expect_error_goes_with(1);
  run(1800);
  EXPECT_FALSE(any_segment_has("no mailbox for ada"));
  EXPECT_TRUE(any_segment_has("timeout"));
}

}  // namespace
}  // namespace kontiki::broker
