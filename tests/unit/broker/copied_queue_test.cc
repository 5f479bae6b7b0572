// The state of a queue in a mirror's copy. The tests stand in for the puller.

#include "broker/replicas/partition_host.h"
#include "kafka/messages/copy_jobs.h"
#include "kafka/messages/copy_topics.h"
#include "kafka/messages/mirrors.h"
#include "kafka/messages/schedules.h"
#include "model/record_headers.h"
#include "source_batches.h"
#include "world.h"

#include <gtest/gtest.h>

namespace kontiki::broker {
namespace {

class CopiedQueueTest : public testing::Test {
 protected:
  using ErrorCode = kafka::ErrorCode;
  using End = share::JobNotes::End;

  void make(std::vector<kafka::CopyTopicsRequest::Config> settings = {}) {
    ASSERT_TRUE(world.wait([&] { return world.broker(0).ready(); }));
    const Uuid mirror = ask(kafka::MirrorsRequest{
                                .action = kafka::MirrorsRequest::kCreate, .name = "old", .from = "old:9092"})
                            .mirrors.at(0)
                            .id;
    settings.push_back({"queue.enable", "true"});
    ask(kafka::CopyTopicsRequest{mirror, {{"t", mirror, 1, settings}}});
    ASSERT_TRUE(world.wait_leader("t", 0));
    id = cluster().topic("t")->id;
    run(1);
  }
  template <class Request>
  typename kafka::MessageOf<Request>::Response ask(const Request& request) {
    return world.client(0).call(request, 0);
  }
  const metadata::Cluster& cluster() { return world.broker(0).shard(0).cluster(); }
  PartitionHost& host() { return *world.broker(0).shard(0).host(cluster().partition("t", 0)->log_id); }
  void run(std::int64_t seconds) { world.sim().run_for(seconds * kSecond); }
  std::int64_t now_ms() { return sim::SimClock::kWallStartMs + world.sim().now_us() / 1000; }
  std::int64_t end() { return host().partition().high_watermark().value; }
  void copy(int jobs, std::size_t bytes = 1, ProducerStamp producer = {}) {
    for (; jobs > 0; --jobs) {
      const NewRecord job(now_ms(), as_bytes("tick"), as_bytes(std::string(bytes, 'v')));
      Slice batch = batch_from({&job, 1}, producer);
      stamp(batch.writable(), Offset(end()), 50);
      auto part = source::fetched(0, {batch});
      part.topic_id = id;
      part.source_start = source_start;
      ASSERT_EQ(ask(kafka::CopyRecordsRequest{{part}}).partitions.at(0).error_code, ErrorCode::kNone);
    }
  }
  void finish_all_but(std::vector<kafka::UnfinishedRun> runs) {
    EXPECT_EQ(ask(kafka::CopyJobsRequest{"t", id, 0, "t", 0, end(), std::move(runs)}).error_code,
              ErrorCode::kNone);
  }
  ErrorCode set(const kafka::FactPage& page) {
    return ask(kafka::CopyJobsRequest{.topic = "t", .topic_id = id, .facts = page}).error_code;
  }
  kafka::FactPage list(const std::string& kind) {
    return ask(kafka::ListFactsRequest{"t", 0, kind, 0, end()}).page;
  }
  void promote() {
    ask(kafka::MirrorsRequest{.action = kafka::MirrorsRequest::kForcePromotion, .name = "old"});
  }
  std::optional<End> outcome(std::int64_t job) {
    const auto ending = host().partition().job_notes().ending_of(Offset(job));
    return ending ? std::optional(ending->end) : std::nullopt;
  }

  World world{{.small_wal = true}};
  Uuid id;
  std::int64_t source_start = 0;
};

TEST_F(CopiedQueueTest, AnOutcomeIsUnknownUntilItArrives) {
  make();
  copy(3);
  finish_all_but({{2, 2}});
  EXPECT_EQ(outcome(0), std::nullopt);
  EXPECT_EQ(set({"outcomes", 0, 3, {{1, 2, {3, 5}}}}), ErrorCode::kNone);
  EXPECT_EQ(outcome(0), End::kAccepted);
  EXPECT_EQ(list("outcomes").rows, (std::vector<kafka::JobFact>{{1, 1, {3, 5}}})) << "job 2 runs again";
}

kafka::JobFact row_with_steps(std::int64_t job, const JobSteps& steps) {
  return {job, job, {}, encode_steps(steps)};
}

TEST_F(CopiedQueueTest, APageOfStepsDeletesNoneAndARepeatWritesNothing) {
  make();
  copy(3);
  finish_all_but({{1, 2}});
  const JobStep paid{.name = "charge", .value = Slice::copy_of("7"), .at_ms = 5};
  JobStep cursor{.kind = StepKind::kCursor, .value = Slice::copy_of("1")};
  JobStep nap{.kind = StepKind::kSleep, .state = StepState::kOpen, .name = "nap", .ends_ms = 9};
  const kafka::FactPage first{
      "steps",
      0,
      3,
      {row_with_steps(0, {paid}), row_with_steps(1, {paid, cursor, nap}), row_with_steps(2, lost_steps(2))}};
  EXPECT_EQ(set(first), ErrorCode::kNone);
  const Index applied = host().partition().applied();
  EXPECT_EQ(set(first), ErrorCode::kNone);
  EXPECT_EQ(set({"steps", 0, 3}), ErrorCode::kNone);
  EXPECT_EQ(set({"steps", 0, 3, {{1, 1, {}, Slice::copy_of("no steps")}}}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(host().partition().applied(), applied);
  EXPECT_EQ(list("steps").rows, (std::vector{first.rows[1], first.rows[2]})) << "job 0 is finished";

  const auto known = ask(kafka::ListFactsRequest{"t", 0, "steps", 0, 3}).digest;
  EXPECT_TRUE(ask(kafka::ListFactsRequest{"t", 0, "steps", 0, 3, known}).page.rows.empty());
  cursor.value = Slice::copy_of("2");
  nap.state = StepState::kDone;
  EXPECT_EQ(set({"steps", 0, 3, {row_with_steps(1, {cursor, nap})}}), ErrorCode::kNone);
  EXPECT_EQ(ask(kafka::ListFactsRequest{"t", 0, "steps", 0, 3, known}).page.rows.at(0),
            row_with_steps(1, {paid, cursor, nap}));

  kafka::ListUnfinishedRequest listing{.group_id = "t", .topic = "t", .first_offset = 0};
  EXPECT_EQ(ask(listing).error_code, ErrorCode::kUnsupportedVersion)
      << "an older client would lose the steps";
  listing.knows_steps = true;
  EXPECT_EQ(ask(listing).error_code, ErrorCode::kNone);
}

// A forced promotion may come before the facts.
TEST_F(CopiedQueueTest, ARedrivenJobBringsItsStepsAlong) {
  make();
  const JobSteps steps{{.name = "charge", .value = Slice::copy_of("7")}};
  NewRecord job(now_ms(), std::nullopt, as_bytes("job"));
  job.add({kRedriveStepsHeader, encode_steps(steps).bytes()});
  for (const ProducerStamp& producer : {ProducerStamp(), partition::move_stamp(LogId(5), 1)}) {
    Slice batch = batch_from({&job, 1}, producer);
    stamp(batch.writable(), Offset(end()), 50);
    auto part = source::fetched(0, {batch});
    part.topic_id = id;
    ASSERT_EQ(ask(kafka::CopyRecordsRequest{{part}}).partitions.at(0).error_code, ErrorCode::kNone);
  }
  EXPECT_EQ(list("steps").rows, std::vector{row_with_steps(1, steps)}) << "a client has written job 0";
}

TEST_F(CopiedQueueTest, APageOfChildrenReplacesItsRange) {
  make();
  copy(3);
  const auto child = [](std::int64_t job) {
    const CallHeader header{.call = Uuid::parse("AAAAAAAAAAAAAAAAAAAABw").value(),
                            .number = static_cast<std::uint16_t>(job),
                            .origin = {{"parents", 0}}};
    return kafka::JobFact{job, job, {}, encode_call_header(header)};
  };
  const kafka::FactPage page{"children", 0, 3, {child(0), child(1), child(2)}};
  EXPECT_EQ(set(page), ErrorCode::kNone);
  EXPECT_EQ(list("children"), page);
  finish_all_but({{1, 2}});
  const Index applied = host().partition().applied();
  EXPECT_EQ(set(page), ErrorCode::kNone);
  EXPECT_EQ(set({"children", 0, 3, {{1, 1, {}, Slice::copy_of("no header")}}}), ErrorCode::kInvalidRequest);
  EXPECT_EQ(host().partition().applied(), applied);
  EXPECT_EQ(set({"children", 0, 3, {child(2)}}), ErrorCode::kNone);
  EXPECT_EQ(list("children").rows, std::vector{child(2)});
}

TEST_F(CopiedQueueTest, FactsComeBackAndARepeatOrABadPageWritesNothing) {
  make();
  copy(3);
  finish_all_but({{2, 2, 1}});
  const std::vector<kafka::FactPage> pages{{"cancelled", 0, 3, {{1, 1}}},
                                           {"outcomes", 0, 3, {{0, 0, {-1, 0}}, {1, 1, {1, 0}}}},
                                           {"errors", 0, 3, {{2, 2, {}, Slice::copy_of(as_bytes("größe"))}}},
                                           {"ids", 0, 3, {{0, 0, {0, -5, 6, now_ms()}}}}};
  for (const kafka::FactPage& page : pages) EXPECT_EQ(set(page), ErrorCode::kNone) << page.kind;
  const Index applied = host().partition().applied();
  finish_all_but({{2, 2, 1}});
  for (const kafka::FactPage& page : pages) {
    EXPECT_EQ(set(page), ErrorCode::kNone);
    EXPECT_EQ(list(page.kind), page) << page.kind;
  }
  for (const kafka::FactPage& bad : std::vector<kafka::FactPage>{{"moods", 0, 3},
                                                                 {"ids", 0, 4},
                                                                 {"ids", -1, 3},
                                                                 {"ids", 0, 3, {{0, 0, {9, 0, 0, 0}}}},
                                                                 {"outcomes", 0, 3, {{0, 0}}},
                                                                 {"outcomes", 0, 3, {{0, 0, {4, 1}}}},
                                                                 {"cancelled", 0, 3, {{3, 3}}},
                                                                 {"errors", 0, 3, {{2, 2}}}})
    EXPECT_EQ(set(bad), ErrorCode::kInvalidRequest) << bad.kind;
  EXPECT_EQ(ask(kafka::SetFactsRequest{"t", 0, {"ids", 0, 3}}).error_code, ErrorCode::kPolicyViolation);
  EXPECT_EQ(host().partition().applied(), applied);
  source_start = 2;
  copy(1);
  EXPECT_EQ(list("ids").rows, pages.back().rows) << "an id outlasts the source's retention";
}

TEST_F(CopiedQueueTest, AScheduleRestsAndRepeatsNoCopiedTime) {
  make();
  const std::int64_t created_ms = now_ms();
  kafka::ChangeScheduleRequest create{
      "create", {"tick", "t", 0, "", 4000, "", Slice::copy_of(as_bytes("v")), created_ms}};
  EXPECT_EQ(ask(create).error_code, ErrorCode::kPolicyViolation);
  create.copy_id = id;
  EXPECT_EQ(ask(create).error_code, ErrorCode::kNone);
  EXPECT_EQ(ask(kafka::ChangeScheduleRequest{"pause", {"tick"}}).error_code, ErrorCode::kPolicyViolation);
  run(9);
  EXPECT_EQ(end(), 0);
  copy(1, 1, partition::schedule_stamp(Index(777), created_ms + 4000));
  promote();
  run(1);
  EXPECT_EQ(host().partition().messages_from(Offset(0)), 2) << "the second time, which had not arrived";
  EXPECT_EQ(ask(kafka::ChangeScheduleRequest{"delete", {"tick"}, -1, id}).error_code,
            ErrorCode::kPolicyViolation);
}

TEST_F(CopiedQueueTest, OneWaitingJobKeepsNoFinishedOnes) {
  make({{"retention.unfinished", "true"}, {"retention.finished.ms", "1000"}, {"segment.bytes", "1048576"}});
  copy(120, 50'000);
  finish_all_but({{0, 0}});
  EXPECT_TRUE(world.wait([&] { return host().replica()->size_bytes() < 3'000'000; }, 500 * kSecond));
  EXPECT_EQ(host().log_start(), Offset(0));
}

TEST_F(CopiedQueueTest, AJobThatAgesOutIsNotAccepted) {
  make({{"retention.ms", "3000"}});
  copy(2);
  finish_all_but({{0, 0}, {1, 1, 1}});
  run(5);
  copy(1);
  promote();
  ASSERT_TRUE(world.wait([&] { return host().partition().share_groups().find("t")->start() >= Offset(2); }));
  EXPECT_EQ(outcome(0), End::kDropped);
  EXPECT_EQ(outcome(1), End::kDropped);
}

TEST_F(CopiedQueueTest, EarlierIdsAndIndexesOutliveASnapshot) {
  make({{"queue.dead.letters", "letters"}});
  const Uuid earlier = Uuid::random(world.sim().prng());
  EXPECT_EQ(ask(kafka::CopyJobsRequest{.topic_id = id, .earlier_ids = {earlier}}).error_code,
            ErrorCode::kNone);
  metadata::Cluster restored;
  ASSERT_TRUE(restored.restore(cluster().snapshot().bytes()));
  EXPECT_TRUE(restored == cluster());
  EXPECT_EQ(restored.topic("t")->copy->lineage().back(), earlier);
  EXPECT_EQ(restored.links().to("letters").size(), 1U);
}

}  // namespace
}  // namespace kontiki::broker
