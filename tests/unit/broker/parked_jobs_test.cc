// Queues in a cluster whose budget is so small that most waiting jobs are parked.

#include "broker/queue/job_counts.h"
#include "broker/queue/share_host.h"
#include "broker/queue/unfinished_jobs.h"
#include "kafka/messages/cancel_delayed.h"
#include "kafka/messages/list_delayed.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using Deliveries = std::map<std::int64_t, int>;  // by offset

class ParkedJobsTest : public QueuesTest {
 protected:
  static World::Options with_small_budget(World::Options options = {.nodes = 3, .shards = 1, .seed = 1}) {
    options.limits.waiting_jobs_in_memory = 16;
    options.small_wal = true;
    return options;
  }
  explicit ParkedJobsTest(World::Options options = with_small_budget()) : QueuesTest(std::move(options)) {
    set_topic("queue.enable", "true");
    run(1);
  }

  NewRecord job(std::optional<std::string_view> key, std::int64_t delay_ms = 0, const std::string& id = {}) {
    NewRecord made(now_ms(), key.transform([](std::string_view text) { return as_bytes(text); }),
                   as_bytes("v"));
    if (delay_ms > 0) made.add({kDelay, as_bytes(std::to_string(delay_ms))});
    if (!id.empty()) made.add({"x-opt-delivery-id", as_bytes(id)});
    return made;
  }
  Deliveries take(const std::string& group = "t") {
    std::optional<Deliveries> got;
    host().share()->take({.group = group,
                          .member = std::to_string(++takes),
                          .records_max = 1000,
                          .bytes_max = 1u << 20,
                          .lock_ms = 3'600'000},
                         [&](ErrorCode, const ShareAnswer& answer) {
                           got.emplace();
                           for (const share::Part& part : answer.acquired)
                             for (Offset at = part.first; at <= part.last; ++at)
                               (*got)[at.value] = part.deliveries;
                         });
    EXPECT_TRUE(world.wait([&] { return got.has_value(); }));
    return got.value_or(Deliveries());
  }
  std::vector<share::Ruling> say(share::VerdictKind kind, const Deliveries& jobs,
                                 std::optional<std::int32_t> ms = {}, const std::string& group = "t",
                                 const std::string& member = {}) {
    share::Verdicts verdicts{
        .member = member.empty() ? std::to_string(takes) : member, .kind = kind, .ms = ms};
    for (const auto& [offset, count] : jobs)
      verdicts.records.push_back({Offset(offset), static_cast<std::int16_t>(count)});
    std::optional<std::vector<share::Ruling>> rulings;
    host().share()->rule(group, verdicts,
                         [&](ErrorCode, std::vector<share::Ruling> all) { rulings = std::move(all); });
    EXPECT_TRUE(world.wait([&] { return rulings.has_value(); }));
    return rulings.value_or(std::vector<share::Ruling>());
  }
  // Accepts whatever is ready, and gives the offsets in their order.
  std::vector<std::int64_t> drain(int deliveries = 1, const std::string& group = "t") {
    std::vector<std::int64_t> all;
    for (int idle = 0; idle < 3; world.sim().run_for(kSecond / 20)) {
      const Deliveries got = take(group);
      idle = got.empty() ? idle + 1 : 0;
      for (const auto& [offset, count] : got) {
        EXPECT_EQ(count, deliveries) << offset;
        all.push_back(offset);
      }
      if (!got.empty()) say(share::VerdictKind::kAccept, got, {}, group);
    }
    return all;
  }
  // Of 200 jobs, the odd ones are accepted, and the others wait for so long.
  void back_off_every_second(std::int32_t wait_ms) {
    send(std::vector(200, job(std::nullopt)));
    Deliveries even, odd;
    for (const auto& one : take()) (one.first % 2 == 0 ? even : odd).insert(one);
    say(share::VerdictKind::kAccept, odd);
    say(share::VerdictKind::kRelease, even, wait_ms);
    run(1);
  }
  std::int64_t parked() { return host().partition().share_groups().find("t")->parked().offsets().count(); }
  // Ready, behind their key, backing off, delayed.
  std::vector<std::int64_t> counts() {
    const JobCounts all = count_jobs(host(), "t", now_ms());
    return {all.ready - all.behind_key, all.behind_key, all.backing_off, all.delayed};
  }
  std::int32_t cancel(const std::string& id) {
    const auto answer = world.client(leader()).call(
        kafka::CancelDelayedRequest{.topic = "t", .id = Slice::copy_of(id), .token = std::ssize(id)}, 0);
    EXPECT_EQ(answer.error_code, ErrorCode::kNone);
    return answer.cancelled;
  }
  UnfinishedJobs unfinished(Offset from, std::size_t runs_max) {
    std::optional<UnfinishedJobs> page;
    list_unfinished(world.broker(leader()).shard(0), host().id(), "t", from, runs_max,
                    world.sim().now_us() + 3600 * kSecond, from,
                    [&](ErrorCode, UnfinishedJobs found) { page = std::move(found); });
    EXPECT_TRUE(world.wait([&] { return page.has_value(); }));
    return page.value_or(UnfinishedJobs());
  }

  int takes = 0;  // each is a member of its own
};

TEST_F(ParkedJobsTest, BackOffsEndAtTheirTimeThroughRestarts) {
  back_off_every_second(30'000);
  const std::int64_t due_ms = now_ms() + 29'000;
  EXPECT_GT(parked(), 80);
  run(10);
  restart_all();
  run(5);
  world.crash(leader());
  world.sim().run_for((due_ms - now_ms() - 500) * 1000);
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 100, 0));
  EXPECT_THAT(take(), testing::IsEmpty());
  run(1);
  EXPECT_THAT(counts(), testing::ElementsAre(100, 0, 0, 0));
  EXPECT_THAT(drain(2), testing::SizeIs(100));
  EXPECT_EQ(host().share_start("t"), Offset(200));
}

TEST_F(ParkedJobsTest, ALateVerdictOnAParkedJobCounts) {
  back_off_every_second(600'000);
  ASSERT_EQ(host().share()->window("t")->part_from(Offset(10)).state, share::State::kParked);
  EXPECT_THAT(say(share::VerdictKind::kAccept, {{10, 1}, {12, 2}}, {}, "t", "late"),
              testing::ElementsAre(share::Ruling::kDoneLate, share::Ruling::kClosed));
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 99, 0));
}

TEST_F(ParkedJobsTest, AHotKeyCountsAsWaitingAndHoldsUpNoOther) {
  set_topic("queue.ordered", "true");
  send(std::vector(120, job("hot")));
  send({job("other")});
  run(1);
  world.crash(leader());
  run(3);
  EXPECT_GT(parked(), 100);
  EXPECT_THAT(counts(), testing::ElementsAre(2, 119, 0, 0));
  const JobCounts all = count_jobs(host(), "t", now_ms());
  EXPECT_EQ(std::pair(all.blocking_key, all.blocked), std::pair(std::string("hot"), std::int64_t{119}));
  std::vector<std::int64_t> order = drain();
  ASSERT_THAT(order, testing::SizeIs(121));
  EXPECT_EQ(order[1], 120);
  order.erase(order.begin() + 1);
  EXPECT_TRUE(std::ranges::is_sorted(order));
}

TEST_F(ParkedJobsTest, DelayedJobsAreListedAndCancelledWhereverTheyWait) {
  std::vector<NewRecord> jobs;
  for (int i = 0; i < 90; ++i)
    jobs.push_back(
        job(i % 2 == 0 ? std::optional("k") : std::nullopt, 100'000 - i * 100, "id" + std::to_string(i)));
  send(jobs);
  run(1);
  EXPECT_GT(parked(), 60);
  EXPECT_EQ(std::tuple(cancel("id4"), cancel("id89"), cancel("id4"), cancel("nobody")),
            std::tuple(1, 1, 1, 0))
      << "the third is a repeat with the first one's token";
  kafka::ListDelayedRequest request{.topic = "t", .records_max = 50};
  const auto first = world.client(leader()).call(request, 0);
  ASSERT_EQ(std::tuple(first.waiting, first.has_more, first.records.size()), std::tuple(88, true, 50U));
  EXPECT_EQ(first.records.front().id.value_or(Slice()).text(), "id88");
  request.after_due_ms = first.records.back().due_ms;
  request.after_offset = first.records.back().offset;
  EXPECT_THAT(world.client(leader()).call(request, 0).records, testing::SizeIs(38));
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 0, 88));
  set_topic("retention.finished.ms", "-1");
  run(100);
  EXPECT_THAT(drain(), testing::SizeIs(88));
  EXPECT_THAT(drain(1, "g"), testing::SizeIs(88));
  EXPECT_EQ(host().partition().high_watermark(), Offset(90)) << "no job is copied";
}

TEST_F(ParkedJobsTest, APurgeEndsParkedJobsAndFreesTheirKeys) {
  set_topic("queue.ordered", "true");
  send(std::vector(100, job("hot")));
  run(1);
  host().delete_records(Offset(50), world.sim().now_us() + 3600 * kSecond, [](ErrorCode, Offset) {});
  run(1);
  EXPECT_THAT(counts(), testing::ElementsAre(1, 49, 0, 0));
  EXPECT_EQ(take(), (Deliveries{{50, 1}}));
  host().delete_records(PartitionHost::kAllRecords, world.sim().now_us() + 3600 * kSecond,
                        [](ErrorCode, Offset) {});
  run(1);
  EXPECT_EQ(host().partition().share_groups().live_pages_in(Index(1), host().partition().applied()), 0);
  send({job("hot")});
  EXPECT_THAT(drain(), testing::ElementsAre(100));
}

TEST_F(ParkedJobsTest, AJobOlderThanTheRetentionNeverComesUnlessItsLongDelayIsYoung) {
  set_topic("retention.unfinished", "false");
  set_topic("retention.ms", "60000");
  send({job(std::nullopt), job(std::nullopt, 70'000), job(std::nullopt)});
  run(62);
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 0, 1));
  send({NewRecord(now_ms() - 61'000, std::nullopt, as_bytes("old"))});
  EXPECT_THAT(take(), testing::IsEmpty());
  run(10);
  EXPECT_THAT(drain(), testing::ElementsAre(1));
}

TEST_F(ParkedJobsTest, JobsBehindALongDelayLeaveTheCountsWhenTheyAreOld) {
  set_topic("retention.unfinished", "false");
  set_topic("retention.ms", "20000");
  send({job(std::nullopt, 100'000)});
  run(2);
  send({job(std::nullopt)});
  const Deliveries held = take();
  run(2);
  send({job(std::nullopt), job(std::nullopt)});
  run(19);
  EXPECT_THAT(counts(), testing::ElementsAre(2, 0, 0, 1));
  run(2);
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 0, 1));
  run(2);
  EXPECT_THAT(say(share::VerdictKind::kRelease, held, 0), testing::SizeIs(1));
  send({NewRecord(now_ms() - 21'000, std::nullopt, as_bytes("old"))});
  run(1);
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 0, 1));
  run(91);
  EXPECT_THAT(counts(), testing::ElementsAre(1, 0, 0, 0));
  run(2);
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 0, 0));
}

TEST_F(ParkedJobsTest, UnfinishedJobsAreListedAndSetWithTriesAndTimes) {
  back_off_every_second(600'000);
  std::vector<UnfinishedRun> runs;
  for (UnfinishedJobs page; page.end < Offset(200); std::ranges::copy(page.runs, std::back_inserter(runs))) {
    page = unfinished(page.end, 30);
    ASSERT_THAT(page.runs, testing::SizeIs(testing::AllOf(testing::Gt(0U), testing::Le(30U))));
  }
  ASSERT_THAT(runs, testing::SizeIs(100));
  EXPECT_EQ(runs[7], (UnfinishedRun{Offset(14), Offset(14), 1, runs.back().due_ms}));
  EXPECT_LT(std::abs(runs[7].due_ms - now_ms() - 599'000), 1'000);
  std::optional<ErrorCode> result;
  host().share()->job_admin().set_jobs("t",
                                       {{Offset(0), Offset(13), share::State::kFinished},
                                        {Offset(14), Offset(15), share::State::kAvailable, 1}},
                                       [&](ErrorCode error) { result = error; });
  run(1);
  EXPECT_EQ(result, ErrorCode::kNone);
  EXPECT_THAT(drain(2), testing::ElementsAre(14));
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 92, 0));
}

TEST_F(ParkedJobsTest, ScatteredParkedJobsAreFinishedByAShortCommand) {
  back_off_every_second(600'000);
  ASSERT_GT(parked(), 80);
  const Index command = host().replica()->core().last_index() + 1;
  std::optional<ErrorCode> result;
  host().share()->job_admin().set_jobs("t", {{Offset(0), Offset(189), share::State::kFinished}},
                                       [&](ErrorCode error) { result = error; });
  run(1);
  EXPECT_EQ(result, ErrorCode::kNone);
  EXPECT_THAT(counts(), testing::ElementsAre(0, 0, 5, 0));
  const auto found = host().partition_log().entry_at(command, nullptr);
  ASSERT_TRUE(found.entry);
  EXPECT_LT(found.entry->payload.size(), 800U) << "a part for each job takes 17 bytes";
}

TEST_F(ParkedJobsTest, ARestoreSetsMoreParkedJobsThanTheMemoryHolds) {
  back_off_every_second(600'000);
  std::optional<ErrorCode> result;
  host().share()->job_admin().set_jobs("t", {{Offset(0), Offset(199), share::State::kAvailable, 3}},
                                       [&](ErrorCode error) { result = error; });
  ASSERT_TRUE(world.wait([&] { return result.has_value(); }));
  EXPECT_EQ(result, ErrorCode::kNone);
  run(1);
  EXPECT_THAT(counts(), testing::ElementsAre(100, 0, 0, 0));
}

TEST_F(ParkedJobsTest, NoJobExpiresDuringARestore) {
  set_topic("queue.paused", "true");
  set_topic("queue.restoring", "true");
  set_topic("queue.dead.letters", "");
  send({record("a", "ttl", "1")});
  run(3);
  EXPECT_EQ(host().share_start("t"), Offset(0));
  set_topic("queue.paused", "false");
  run(3);
  EXPECT_EQ(host().share_start("t"), Offset(1));
}

TEST_F(ParkedJobsTest, AnEmptyFollowerIsFilledFromHeldSegmentsAndLeadsEveryWaitingJob) {
  set_topic("queue.ordered", "true");
  // A new data folder lets nothing expire by time for five minutes.
  const TopicId topic = world.broker(0).shard(0).cluster().topic("t")->id;
  ASSERT_TRUE(world.submit(0, metadata::SetTopicConfigs{topic, {{"retention.bytes", "0"}}, {}}));
  run(1);
  for (std::size_t i = 0; i < world.size(); ++i)
    world.host(i, "t", 0)->replica()->set_segment_bytes(64u << 10);
  const std::string large(5'000, 'x');
  std::vector<NewRecord> jobs(12, NewRecord(now_ms(), std::nullopt, as_bytes(large)));
  jobs[0] = jobs[1] = job("slow", 150'000);
  jobs[2] = job(std::nullopt, 150'000);
  for (int round = 0; round < 30; ++round) {
    send(jobs);
    say(share::VerdictKind::kAccept, take());
  }
  const auto is_cut = [&] {
    const auto& pages = host().partition().share_groups().find("t")->parked().pages();
    return !pages.empty() && pages.begin()->first < host().replica()->log_start().index;
  };
  for (int i = 0; i < 13 && !is_cut(); ++i) run(10);
  ASSERT_TRUE(is_cut()) << "a page stands in a held segment";
  const std::size_t away = other_than(leader());
  world.crash(away);
  world.node(away).disk().wipe();
  world.is_founded();
  world.start(away);
  ASSERT_TRUE(world.wait([&] {
    const PartitionHost* filled = world.host(away, "t", 0);
    return filled != nullptr && filled->replica() != nullptr && !filled->replica()->core().in_doubt() &&
           filled->partition().high_watermark() == Offset(360);
  }));
  run(5);
  // The others lose their copies, so all jobs come from what this one has fetched.
  for (const std::size_t i : {other_than(away), other_than(other_than(away))}) {
    world.crash(i);
    world.node(i).disk().wipe();
    run(3);
    if (leader() != away) host().replica()->transfer_leader(World::node_id(away));
    ASSERT_TRUE(world.wait([&] { return world.leader("t", 0) == away; }));
    world.start(i);
    run(10);
  }
  for (int i = 0; i < 16 && counts().back() > 0; ++i) run(10);
  run(1);
  EXPECT_THAT(counts(), testing::ElementsAre(31, 59, 0, 0));
  EXPECT_THAT(drain(), testing::SizeIs(90));
}

}  // namespace
}  // namespace kontiki::broker
