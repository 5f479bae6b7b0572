// A schedule makes one job for each planned time, through leaders, restarts, full disks and wrong clocks.

#include "broker/replicas/partition_host.h"
#include "kafka/job_headers.h"
#include "kafka/messages/schedules.h"
#include "metadata/settings/queue_configs.h"
#include "model/time_headers.h"
#include "world.h"

#include <gmock/gmock.h>

#include <numeric>

namespace kontiki::broker {
namespace {

using testing::ElementsAre;

class SchedulerTest : public testing::Test {
 protected:
  using Change = kafka::ChangeScheduleRequest;

  void found(World::Options options) {
    world_ = std::make_unique<World>(options);
    ASSERT_TRUE(
        world_->wait([&] { return world_->broker(0).shard(0).cluster().level() == metadata::kLevelMax; }));
    world_->create_topic("q", 1, options.nodes, {{"queue.enable", "true"}});
  }
  kafka::ChangeScheduleResponse change(std::string_view action, const std::string& name = "s",
                                       std::int64_t every_ms = 1'000) {
    const Change request{
        std::string(action),
        {.name = name, .queue = "q", .every_ms = every_ms, .value = Slice::copy_of(as_bytes("go"))}};
    auto response = world_->client(leader()).call(request, 0);
    EXPECT_EQ(response.error_code, kafka::ErrorCode::kNone) << response.error_message;
    return response;
  }
  void begin(World::Options options = kThree) {
    found(std::move(options));
    created_ms_ = change(Change::kCreate).schedule.created_ms;
  }
  std::size_t leader() {
    EXPECT_TRUE(world_->wait_leader("q", 0));
    return world_->leader("q", 0).value_or(0);
  }
  // Until so many seconds and a half have passed since the creation.
  void run_to(std::int64_t second) {
    const std::int64_t end_us = (created_ms_ - sim::SimClock::kWallStartMs + second * 1000 + 500) * 1000;
    world_->wait([] { return false; }, end_us - world_->sim().now_us());
  }
  // The planned times of the jobs of "s", in seconds since its creation.
  std::vector<std::int64_t> jobs() {
    std::vector<std::int64_t> seconds;
    const auto response = world_->client(leader()).call(fetch_of("q", 0, 0), kFetchVersion);
    const Slice all = only(response).records.value().whole();
    for (Bytes rest = all.bytes(); !rest.empty();) {
      const RecordBatchView batch = RecordBatchView::parse(rest).value();
      batch.for_each([&](const RecordBatchView::Record& job) {
        const Bytes time = kafka::last_header(job, kScheduleTimeHeader).value().value.value();
        const std::int64_t ms = read_milliseconds(time).value() - created_ms_;
        if (as_text(job.key.value()) == "s") seconds.push_back(ms % 1000 == 0 ? ms / 1000 : -ms);
        return true;
      });
      rest = rest.subspan(batch.size());
    }
    return seconds;
  }
  static std::vector<std::int64_t> all_up_to(std::size_t last) {
    std::vector<std::int64_t> seconds(last);
    std::iota(seconds.begin(), seconds.end(), 1);
    return seconds;
  }
  void jump_all(std::int64_t by_ms) {
    for (std::size_t i = 0; i < world_->size(); ++i) world_->node(i).clock().jump_wall_ms(by_ms);
  }

  std::unique_ptr<World> world_;
  std::int64_t created_ms_ = 0;
};

TEST_F(SchedulerTest, ANewLeaderNeitherRepeatsNorLeavesOut) {
  begin();
  run_to(2);
  const std::size_t first = leader();
  world_->crash(first);
  world_->node((first + 1) % 3).pause();
  run_to(7);
  world_->node((first + 1) % 3).resume();
  run_to(12);
  EXPECT_EQ(jobs(), all_up_to(12));
}

TEST_F(SchedulerTest, JobsHaveTheKeyAndThePriorityOfTheirScheduleWhichStillKnowsThem) {
  found({});
  const Change request{std::string(Change::kCreate),
                       {.name = "s",
                        .queue = "q",
                        .every_ms = 1'000,
                        .value = Slice::copy_of(as_bytes("go")),
                        .skips_unfinished = true,
                        .key = "acme",
                        .priority = "high"}};
  const auto created = world_->client(leader()).call(request, 0);
  ASSERT_EQ(created.error_code, kafka::ErrorCode::kNone) << created.error_message;
  created_ms_ = created.schedule.created_ms;
  run_to(4);
  const metadata::Cluster& cluster = world_->broker(0).shard(0).cluster();
  EXPECT_TRUE(metadata::queue_rules(cluster.topic("q")->configs).value().has_priorities);
  EXPECT_EQ(world_->host(0, "q", 0)->partition().high_watermark(), Offset(1))
      << "the later times are skipped";
  const Slice batch =
      only(world_->client(leader()).call(fetch_of("q", 0, 0), kFetchVersion)).records.value().whole();
  RecordBatchView::parse(batch.bytes()).value().for_each([](const RecordBatchView::Record& job) {
    EXPECT_EQ(as_text(job.key.value()), "acme");
    EXPECT_EQ(kafka::priority_of(job), Priority::kHigh);
    return true;
  });
  metadata::Cluster restored;
  ASSERT_TRUE(restored.restore(cluster.snapshot().bytes()));
  EXPECT_TRUE(restored.schedules() == cluster.schedules());
}

TEST_F(SchedulerTest, ALeaderThatIsCutOffRepeatsNothing) {
  begin();
  run_to(2);
  world_->cut_off(leader());
  run_to(8);
  world_->sim().network().heal_all();
  run_to(12);
  EXPECT_EQ(jobs(), all_up_to(12));
}

TEST_F(SchedulerTest, AfterARestartOnlyTheNewestMissedTimeRuns) {
  begin({});
  run_to(2);
  world_->crash(0);
  run_to(6);
  world_->start(0);
  run_to(8);
  EXPECT_THAT(jobs(), ElementsAre(1, 2, 6, 7, 8));
  world_->crash(0);
  world_->start(0);
  run_to(9);
  EXPECT_THAT(jobs(), ElementsAre(1, 2, 6, 7, 8, 9)) << "a restart alone fires nothing";
}

TEST_F(SchedulerTest, AfterALongOutageOnlyTheNewestMissedTimeRuns) {
  begin({});
  run_to(1);
  world_->node(0).pause();
  run_to(40);
  world_->node(0).resume();
  run_to(41);
  EXPECT_THAT(jobs(), ElementsAre(1, 40, 41));
}

TEST_F(SchedulerTest, AFullDiskHoldsTheJobsBack) {
  begin({});
  run_to(1);
  sim::SimDisk& disk = world_->node(0).disk();
  disk.set_capacity(disk.bytes_used() + (1U << 20));
  run_to(10);
  const std::vector<std::int64_t> before = jobs();
  run_to(40);
  EXPECT_EQ(jobs(), before);
  disk.set_capacity(std::nullopt);
  run_to(50);
  const std::vector<std::int64_t> after = jobs();
  ASSERT_GT(after.size(), before.size());
  EXPECT_GE(after[before.size()], 40);
  EXPECT_EQ(after.back(), 50);
}

TEST_F(SchedulerTest, AResumeCatchesNothingUpAndADeletionEndsIt) {
  begin();
  run_to(2);
  change(Change::kPause);
  run_to(5);
  change(Change::kResume);
  EXPECT_FALSE(change(Change::kCreate).changed);
  run_to(7);
  change(Change::kDelete);
  run_to(10);
  EXPECT_THAT(jobs(), ElementsAre(1, 2, 6, 7));
}

TEST_F(SchedulerTest, ALeaderWithAWrongClockGoesByTheMajority) {
  begin();
  run_to(2);
  const std::size_t wrong = leader();
  world_->node(wrong).clock().jump_wall_ms(40'000);
  run_to(6);
  EXPECT_EQ(jobs(), all_up_to(6));
  world_->node(wrong).clock().jump_wall_ms(-3'600'000);
  run_to(10);
  EXPECT_EQ(jobs(), all_up_to(10));
}

TEST_F(SchedulerTest, AStepBackRepeatsNoTime) {
  begin({});
  run_to(5);
  jump_all(-3'000);
  run_to(10);
  EXPECT_EQ(jobs(), all_up_to(7));
}

TEST_F(SchedulerTest, ARestAfterALargeStepBackCountsAsAFailure) {
  begin({});
  run_to(2);
  const ScheduleMetrics& metrics = world_->broker(0).shard(0).metrics().schedules;
  EXPECT_EQ(metrics.failures, 0U);
  jump_all(-72'000'000);
  run_to(6);
  EXPECT_EQ(metrics.failures, 1U);
  EXPECT_EQ(jobs(), all_up_to(2));
}

TEST_F(SchedulerTest, ALargeStepAheadMakesNoJobUntilItIsConfirmed) {
  begin({});
  run_to(2);
  jump_all(86'400'000);
  run_to(6);
  EXPECT_EQ(jobs(), all_up_to(2));
  jump_all(-86'400'000);
  run_to(8);
  EXPECT_EQ(jobs(), all_up_to(8));
}

TEST_F(SchedulerTest, ASmallStepAheadWakesAScheduleThatSleeps) {
  found({});
  created_ms_ = change(Change::kCreate, "s", 50'000).schedule.created_ms;
  run_to(2);
  jump_all(49'000);
  run_to(4);
  EXPECT_THAT(jobs(), ElementsAre(50));
}

TEST_F(SchedulerTest, ThePartitionForgetsOnlyDeletedSchedules) {
  begin({});
  change(Change::kCreate, "gone");
  run_to(2);
  change(Change::kDelete, "gone");
  change(Change::kPause);
  const auto known = [&] { return world_->host(0, "q", 0)->partition().moves().known_schedules(); };
  EXPECT_EQ(known().size(), 2U);
  run_to(450);
  EXPECT_THAT(known(), ElementsAre(world_->broker(0).shard(0).cluster().schedules().find("s")->id));
}

TEST_F(SchedulerTest, ThousandsInTheSameMinuteGetOneJobEachAndThenRest) {
  constexpr std::int64_t kCount = 2'500, kMinuteMs = 60'000;
  found({});
  const std::int64_t minute_ms =
      (world_->broker(0).clock().wall_ms() + 2 * kMinuteMs) / kMinuteMs * kMinuteMs;
  world_->node(0).executor(0).post([&] {
    for (std::int64_t i = 0; i < kCount; ++i) {
      const metadata::Schedule schedule{.name = std::to_string(i),
                                        .partition = world_->group("q", 0),
                                        .cron = "* * * * *",
                                        .zone = "UTC",
                                        .since_ms = minute_ms - 1};
      world_->broker(0).shard(0).submit(metadata::ChangeSchedule{.schedule = schedule}, 30 * kSecond,
                                        [](SubmitResult result) { EXPECT_TRUE(result); });
    }
  });
  created_ms_ = minute_ms;
  run_to(-1);
  EXPECT_EQ(world_->host(0, "q", 0)->partition().high_watermark(), Offset(0));
  for (const std::int64_t second : {1, 59}) {
    run_to(second);
    EXPECT_EQ(world_->host(0, "q", 0)->partition().high_watermark(), Offset(kCount));
  }
  EXPECT_EQ(world_->broker(0).shard(0).metrics().schedules.running, std::uint64_t{kCount});
}

}  // namespace
}  // namespace kontiki::broker
