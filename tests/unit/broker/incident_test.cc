// Filters over parked jobs, and schedules that skip or run now, through changes of leaders.

#include "broker/queue/share_host.h"
#include "kafka/messages/list_jobs.h"
#include "kafka/messages/schedules.h"
#include "kafka/messages/steer_jobs.h"
#include "model/time_headers.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class IncidentTest : public QueuesTest {
 protected:
  using Listing = kafka::ListJobsRequest;
  using Jobs = std::vector<std::int64_t>;

  static World::Options with_few_in_memory() {
    World::Options options{.nodes = 3, .shards = 1, .seed = 1};
    options.limits.waiting_jobs_in_memory = 16;
    options.small_wal = true;
    return options;
  }
  IncidentTest() : QueuesTest(with_few_in_memory()) {
    set_topic("queue.enable", "true");
    run(1);
  }
  template <class Request>
  auto ask(const Request& request) {
    auto answer = world.client(leader()).call(request, 0);
    EXPECT_EQ(answer.error_code, kafka::ErrorCode::kNone);
    return answer;
  }
  // It also compares the count with the list.
  Jobs list(Listing request) {
    request.topic = "t";
    request.jobs_max = 13;
    if (request.state == Listing::kAnyState) request.state = Listing::kWaiting;
    request.only_counts = true;
    std::int64_t count = 0;
    for (const auto& one : ask(request).counts) count += one.jobs;
    request.only_counts = false;
    Jobs all;
    do {
      const auto page = ask(request);
      for (const auto& job : page.jobs) all.push_back(job.offset);
      request.cursor = page.cursor;
      request.cursor_ms = page.cursor_ms;
    } while (request.cursor >= 0);
    EXPECT_EQ(std::ssize(all), count);
    return all;
  }
  static Jobs stride(std::int64_t first, std::int64_t end, std::int64_t step, Jobs before = {}) {
    for (; first != end; first += step) before.push_back(first);
    return before;
  }
};

TEST_F(IncidentTest, FiltersFindParkedJobs) {
  // 0 to 59 fail, 60 to 119 are delayed ever less, and 121 to 179 stand behind 120.
  set_topic("queue.ordered", "true");
  std::vector<NewRecord> records;
  for (int job = 0; job < 180; ++job) {
    const std::string_view key = job >= 120 ? "hot" : job % 2 == 0 ? "even" : "odd";
    records.emplace_back(now_ms(), job < 60 ? std::nullopt : std::optional(as_bytes(key)), as_bytes("v"));
    if (job / 60 == 1) records.back().add({kDelay, as_bytes(std::to_string((300 - job) * 60'000))});
    if (job / 60 == 1) records.back().add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
  }
  send(records);
  run(1);
  host().share()->take({.group = "t", .member = "m", .records_max = 60, .bytes_max = 1u << 20},
                       [](kafka::ErrorCode, const ShareAnswer&) {});
  for (int job = 0; job < 60; ++job) {
    world.sim().run_for(kSecond / 100);
    host().share()->rule("t",
                         {"m",
                          share::VerdictKind::kRelease,
                          600'000 + job * 1000,
                          {{Offset(job), 1, job % 2 == 0 ? "a" : "b"}}},
                         [](kafka::ErrorCode, const std::vector<share::Ruling>&) {});
  }
  run(1);
  restart_all();
  run(5);
  for (const int first : {0, 60, 120})
    ASSERT_GT(host().share()->window("t")->parked().offsets().count_in(Offset(first), Offset(first + 59)), 0);
  using Job = kafka::ListJobsResponse::Job;
  EXPECT_EQ(list({.why = Job::kBackOff}), stride(0, 60, 1));
  EXPECT_EQ(list({.why = Job::kKey}), stride(121, 180, 1));
  EXPECT_EQ(list({.error = "b"}), stride(1, 61, 2));
  EXPECT_EQ(list({.sorts_by_due = true}), stride(121, 180, 1, stride(119, 59, -1, stride(0, 60, 1))));
  EXPECT_EQ(list({.key = Slice::copy_of(as_bytes("odd")), .sorts_by_due = true}), stride(119, 59, -2));
  EXPECT_EQ(list({.state = Listing::kUnfinished, .key = Slice::copy_of(as_bytes("hot"))}),
            stride(120, 180, 1));
}

TEST_F(IncidentTest, ASkippedTimeStaysSkippedAndARunCountsOnce) {
  const kafka::Schedule schedule{.name = "s",
                                 .queue = "t",
                                 .partition = 0,
                                 .every_ms = 15'000,
                                 .value = Slice::copy_of(as_bytes("go")),
                                 .skips_unfinished = true};
  const std::int64_t start_ms = ask(kafka::ChangeScheduleRequest{"create", schedule}).schedule.created_ms;
  const auto jobs_at = [&](std::int64_t second) {
    run(second - (now_ms() - start_ms) / 1000);
    return list({.state = Listing::kUnfinished});
  };
  ask(kafka::RunScheduleRequest{"t", 0, "s", 1});
  restart_all();
  EXPECT_EQ(jobs_at(16), Jobs{0});
  ask(kafka::RunScheduleRequest{"t", 0, "s", 1});
  ask(kafka::SteerJobsRequest{.topic = "t", .cancels = true, .offsets = {0}});
  restart_all();
  EXPECT_EQ(jobs_at(28), Jobs{});
  EXPECT_EQ(jobs_at(46), Jobs{1});
  const auto times = ask(kafka::ScheduleTimesRequest{{"s"}}).schedules.at(0);
  EXPECT_EQ((Jobs{times.last_ms, times.skipped_ms, times.next_ms}),
            stride(start_ms + 30'000, start_ms + 75'000, 15'000));

  partition::Moves moves = host().partition().moves();
  ASSERT_EQ(moves.known_schedules().size(), 1u);
  moves.apply(partition::ForgetSchedules{now_ms(), moves.known_schedules()});
  EXPECT_TRUE(moves.known_schedules().empty());
  metadata::Cluster restored;
  ASSERT_TRUE(restored.restore(world.broker(0).shard(0).cluster().snapshot().bytes()));
  EXPECT_TRUE(restored.schedules().all().at("s").skips_unfinished);
}

}  // namespace
}  // namespace kontiki::broker
