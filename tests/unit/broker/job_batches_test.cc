// Batches and followers, in a cluster whose budget is so small that most waiting followers are parked.

#include "kafka/messages/job_batches.h"

#include "broker/queue/job_counts.h"
#include "broker/queue/share_host.h"
#include "kafka/messages/job_facts.h"
#include "kafka/messages/list_jobs.h"
#include "kafka/messages/list_unfinished.h"
#include "kafka/messages/redrive_dead_letters.h"
#include "kafka/messages/steer_jobs.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

class JobBatchesTest : public QueuesTest {
 protected:
  using Jobs = std::vector<std::int64_t>;
  using Headers = std::vector<std::pair<std::string_view, std::string_view>>;
  using Shown = kafka::ListJobsResponse::Job;

  static World::Options with_parked_followers() {
    World::Options options{.nodes = 3, .shards = 1, .seed = 1};
    options.limits.waiting_jobs_in_memory = 16;
    return options;
  }
  JobBatchesTest() : QueuesTest(with_parked_followers()) {
    set_topic("queue.enable", "true");
    set_topic("queue.batches", "true");
    set_topic("queue.dead.letters", kOut);
  }

  NewRecord job(const Headers& headers, std::optional<std::string_view> key = {}) {
    NewRecord made(now_ms(), key.transform([](std::string_view text) { return as_bytes(text); }),
                   as_bytes("v"));
    for (const auto& [name, value] : headers) made.add({name, as_bytes(value)});
    return made;
  }
  NewRecord member(std::string_view batch) { return job({{kBatchHeader, batch}}); }
  NewRecord follower(std::string_view batch, std::string_view when = "accepted") {
    return job({{kAfterHeader, batch}, {kWhenHeader, when}});
  }
  // Returns the message of the refusal.
  std::string refused(const std::vector<NewRecord>& jobs) {
    const Offset end = host().partition().high_watermark();
    const auto answer = try_send(batch_from(jobs));
    EXPECT_NE(answer.error_code, kafka::ErrorCode::kNone);
    EXPECT_EQ(host().partition().high_watermark(), end);
    return answer.error_message.value_or("");
  }
  NewRecord chained(std::string_view batch, std::string_view after) {
    return job({{kBatchHeader, batch}, {kAfterHeader, after}, {kMayBeEmptyHeader, "true"}});
  }
  std::vector<NewRecord> flow_with_ids(std::string_view first, std::string_view second) {
    return {job({{kBeginsFlowHeader, "f"}, {kBatchHeader, "f/1"}, {"x-opt-unique-id", first}}),
            job({{kBatchHeader, "f/2"}, {kAfterHeader, "f/1"}, {"x-opt-unique-id", second}})};
  }
  Jobs take(const std::string& group = "t") {
    run(1);
    std::optional<Jobs> got;
    host().share()->take(
        {.group = group, .member = "m", .records_max = 1000, .bytes_max = 1u << 20, .lock_ms = 3'600'000},
        [&](kafka::ErrorCode, const ShareAnswer& answer) {
          got.emplace();
          for (const share::Part& part : answer.acquired)
            for (Offset at = part.first; at <= part.last; ++at) got->push_back(at.value);
        });
    EXPECT_TRUE(world.wait([&] { return got.has_value(); }));
    return got.value_or(Jobs());
  }
  void say(share::VerdictKind kind, const Jobs& jobs) {
    share::Verdicts verdicts{.member = "m", .kind = kind};
    for (const std::int64_t offset : jobs) verdicts.records.push_back({Offset(offset), 1});
    bool is_done = false;
    host().share()->rule("t", verdicts, [&](kafka::ErrorCode error, const auto&) {
      is_done = error == kafka::ErrorCode::kNone;
    });
    EXPECT_TRUE(world.wait([&] { return is_done; }));
  }
  void accept(const Jobs& jobs) { say(share::VerdictKind::kAccept, jobs); }
  template <class Request>
  auto ask(const Request& request, const char* topic = "t") {
    host(topic);
    auto answer = world.client(*world.leader(topic, 0)).call(request, 0);
    EXPECT_EQ(answer.error_code, kafka::ErrorCode::kNone);
    return answer;
  }
  Shown show(std::int64_t offset) {
    return ask(kafka::ListJobsRequest{.topic = "t", .offset = offset}).jobs.at(0);
  }
  Jobs list(kafka::ListJobsRequest request) {
    Jobs all;
    request.topic = "t";
    do {
      const auto page = ask(request);
      for (const Shown& one : page.jobs) all.push_back(one.offset);
      request.cursor = page.cursor;
    } while (request.cursor >= 0);
    return all;
  }
  // The numbers are those of the unfinished, the accepted and the failed members.
  Jobs counts(const std::string& name) {
    const auto all = ask(kafka::DescribeBatchesRequest{.topic = "t", .name = name}).batches;
    return all.empty() ? Jobs() : Jobs{all[0].unfinished, all[0].accepted, all[0].failed};
  }
  std::int64_t redrive() {
    run(2);
    kafka::RedriveDeadLettersRequest request;
    request.topic = kOut;
    return ask(request, kOut).count;
  }
  std::vector<kafka::UnfinishedRun> unfinished(std::int64_t first, std::int64_t from) {
    return ask(kafka::ListUnfinishedRequest{
                   .group_id = "t", .topic = "t", .from_offset = from, .first_offset = first})
        .runs;
  }
};

TEST_F(JobBatchesTest, AFollowerWaitsForItsLastMemberThroughRestarts) {
  send({member("a"), member("a"), follower("a")});
  EXPECT_EQ(take(), Jobs({0, 1}));
  accept({0});
  restart_all();
  run(5);
  EXPECT_EQ(take(), Jobs());
  EXPECT_EQ(show(2).why, Shown::kBatch);
  EXPECT_EQ(show(2).due_ms, -1);
  EXPECT_EQ(counts("a"), Jobs({1, 1, 0}));
  accept({1});
  world.crash(leader());
  run(5);
  EXPECT_EQ(take(), Jobs({2}));
}

TEST_F(JobBatchesTest, WhenDecidesEachFollower) {
  for (const char* batch : {"good", "bad"})
    send({member(batch), follower(batch), follower(batch, "failed"), follower(batch, "ended")});
  EXPECT_EQ(take(), Jobs({0, 4}));
  accept({0});
  say(share::VerdictKind::kReject, {4});
  EXPECT_EQ(take(), Jobs({1, 3, 6, 7}));
  EXPECT_EQ(show(2).outcome, Shown::kCancelled);
  EXPECT_THAT(moved(),
              testing::ElementsAre(testing::_, testing::HasSubstr(std::string(kReasonOfDeadFollower))));
}

TEST_F(JobBatchesTest, OneRedriveContinuesAChain) {
  send({member("1"), job({{kAfterHeader, "1"}, {kBatchHeader, "2"}}), follower("2")});
  say(share::VerdictKind::kReject, take());
  EXPECT_EQ(redrive(), 3);
  EXPECT_EQ(counts("2"), Jobs({1, 0, 0}));
  for (const std::int64_t step : {3, 4, 5}) {
    EXPECT_EQ(take(), Jobs({step}));
    accept({step});
  }
  EXPECT_EQ(counts("1"), Jobs({0, 1, 0}));
}

TEST_F(JobBatchesTest, ARedrivenFollowerWaitsForALaterLetterOfItsMember) {
  send({member("a"), follower("a")});
  say(share::VerdictKind::kReject, take());
  run(2);
  const auto redrive_letter = [this](std::int64_t letter) {
    kafka::RedriveDeadLettersRequest request;
    request.topic = kOut;
    request.offsets = {letter};
    EXPECT_EQ(ask(request, kOut).count, 1);
  };
  redrive_letter(1);
  run(1);
  redrive_letter(0);
  EXPECT_EQ(take(), Jobs({3}));
  accept({3});
  EXPECT_EQ(take(), Jobs({2}));
}

TEST_F(JobBatchesTest, ACancelledMemberFailsAlthoughItsWorkerAcceptsIt) {
  send({member("a"), follower("a")});
  EXPECT_EQ(take(), Jobs({0}));
  ask(kafka::SteerJobsRequest{.topic = "t", .cancels = true, .offsets = {0}});
  EXPECT_EQ(counts("a"), Jobs({1, 0, 0}));
  accept({0});
  EXPECT_EQ(take(), Jobs());
  EXPECT_EQ(counts("a"), Jobs({0, 0, 1}));
}

TEST_F(JobBatchesTest, ParkedFollowersAreListedAndDecided) {
  send({member("good"), member("bad")});
  for (const char* batch : {"good", "bad"}) send(std::vector(150, follower(batch)));
  EXPECT_EQ(take(), Jobs({0, 1}));
  run(2);
  EXPECT_GT(host().partition().share_groups().find("t")->parked().offsets().count(), 200);
  EXPECT_EQ(count_jobs(host(), "t", now_ms()).followers, 300);
  EXPECT_EQ(list({.state = kafka::ListJobsRequest::kWaiting, .why = Shown::kBatch}).size(), 300U);
  EXPECT_EQ(list({.state = kafka::ListJobsRequest::kWaiting, .why = Shown::kDelay}), Jobs());
  EXPECT_EQ(list({.batch = "bad", .of_followers = true}).size(), 150U);
  EXPECT_EQ(list({.state = kafka::ListJobsRequest::kUnfinished, .batch = "bad"}), Jobs({1}));
  accept({0});
  say(share::VerdictKind::kReject, {1});
  std::size_t started = 0;
  for (Jobs got = take(); !got.empty(); got = take()) {
    started += got.size();
    EXPECT_LT(got.back(), 152);
  }
  EXPECT_EQ(started, 150U);
  EXPECT_EQ(moved().size(), 151U);
}

TEST_F(JobBatchesTest, AFollowerNeedsAMemberUnlessItsBatchMayBeEmpty) {
  send({member("a")});
  EXPECT_THAT(refused({follower("a"), follower("b")}), testing::HasSubstr("'b' has no members"));
  send({job({{kAfterHeader, "b"}, {kMayBeEmptyHeader, "true"}}), follower("c"), member("c")});
  EXPECT_THAT(refused({follower("b")}), testing::HasSubstr("'b' has no members"));
  EXPECT_THAT(take(), testing::UnorderedElementsAre(0, 1, 3));
}

TEST_F(JobBatchesTest, TheAddThatClosesACircleIsRefused) {
  EXPECT_THAT(refused({chained("x", "y"), chained("y", "x")}), testing::HasSubstr("for ever"));
  send({member("a"), chained("b", "a"), chained("c", "b"), chained("d", "b"), chained("d", "c")});
  EXPECT_THAT(refused({chained("a", "d")}), testing::HasSubstr("'d' waits for this job's batch 'a'"));
  EXPECT_THAT(refused({chained("e", "d"), chained("b", "e")}), testing::HasSubstr("for ever"));
  accept(take());
  EXPECT_EQ(take(), Jobs({1}));
  send({chained("a", "d")});
}

TEST_F(JobBatchesTest, ANamedFlowIsStoredOrDroppedOrRefusedAsAWhole) {
  set_topic("queue.unique.ms", "60000");
  std::vector<NewRecord> twice = flow_with_ids("a", "b");
  for (NewRecord& one : flow_with_ids("c", "d")) twice.push_back(std::move(one));
  EXPECT_THAT(refused(twice), testing::HasSubstr("has not ended"));
  send(flow_with_ids("a", "b"));
  send(flow_with_ids("a", "b"));
  EXPECT_EQ(host().partition().high_watermark(), Offset(2));
  for (int steps_left = 2; steps_left > 0; --steps_left) {
    for (const auto& again : {flow_with_ids("c", "d"), flow_with_ids("a", "d"), flow_with_ids("c", "b")})
      EXPECT_THAT(refused(again), testing::HasSubstr("has not ended"));
    accept(take());
  }
  for (const auto& again : {flow_with_ids("a", "d"), flow_with_ids("c", "b")})
    EXPECT_THAT(refused(again), testing::HasSubstr("would run in part"));
  send(flow_with_ids("c", "d"));
  EXPECT_EQ(counts("f/1"), Jobs({1, 0, 0}));
}

TEST_F(JobBatchesTest, OnlyOneCopyOfOnFailureWaits) {
  const std::vector again{job({{kAfterHeader, "a"}, {kWhenHeader, "failed"}, {kAddedAgainHeader, "true"}})};
  send({member("a"), follower("a", "failed")});
  EXPECT_THAT(refused(again), testing::HasSubstr("still waits"));
  say(share::VerdictKind::kReject, take());
  EXPECT_EQ(take(), Jobs({1}));
  EXPECT_EQ(redrive(), 1);
  send(again);
  EXPECT_EQ(try_send(batch_from(again)).error_code, kafka::ErrorCode::kDuplicateResource);
  EXPECT_EQ(take(), Jobs({2}));
  say(share::VerdictKind::kReject, {2});
  EXPECT_EQ(take(), Jobs({3}));
}

TEST_F(JobBatchesTest, AnOrderedQueueRefusesAFollowerWithAKey) {
  set_topic("queue.ordered", "true");
  EXPECT_THAT(refused({member("a"), job({{kAfterHeader, "a"}}, "k")}), testing::HasSubstr("would overtake"));
  send({job({{kBatchHeader, "a"}}, "k"), follower("a")});
}

TEST_F(JobBatchesTest, AFollowerThatKeepsNoPlaceHoldsUpNobodyAndJoinsTheEndOfItsKey) {
  set_topic("queue.ordered", "true");
  send({member("a"), job({{kAfterHeader, "a"}, {"x-opt-keeps-place", "false"}}, "k"), job({}, "k"),
        job({}, "k")});
  EXPECT_EQ(take(), Jobs({0, 2}));
  accept({0});
  EXPECT_EQ(take(), Jobs());
  accept({2});
  EXPECT_EQ(take(), Jobs({3}));
  accept({3});
  EXPECT_EQ(take(), Jobs({1}));
}

TEST_F(JobBatchesTest, OnlyARunThatNamesFollowersReleasesOne) {
  send({member("a"), follower("a")});
  set_topic("queue.batches", "false");
  // The first take of a group only begins it.
  EXPECT_EQ(take("g"), Jobs());
  EXPECT_EQ(take("g"), Jobs({0, 1}));
  EXPECT_EQ(ask(kafka::SteerJobsRequest{.topic = "t", .offsets = {1}}).changed, 0);
  EXPECT_EQ(take(), Jobs({0}));
  EXPECT_EQ(ask(kafka::SteerJobsRequest{.topic = "t", .offsets = {1}, .runs_followers = true}).changed, 1);
  EXPECT_EQ(take(), Jobs({1}));
}

TEST_F(JobBatchesTest, ARefusedJobStoresNoneOfItsBatch) {
  set_topic("queue.unique.ms", "60000");
  send({job({{"x-opt-unique-id", "outside"}}), job({{"x-opt-unique-id", "inside"}, {kBatchHeader, "a"}})});
  const std::string too_long(kBatchNameBytesMax + 1, 'n');
  for (const Headers& headers :
       std::vector<Headers>{{{kBatchHeader, ""}},
                            {{kAfterHeader, too_long}},
                            {{kBatchHeader, "\xff"}},
                            {{kWhenHeader, "ended"}},
                            {{kAfterHeader, "a"}, {kWhenHeader, "soon"}},
                            {{kAfterHeader, "a"}, {kBatchHeader, "a"}},
                            {{kAfterHeader, "a"}, {kAfterHeader, "b"}},
                            {{kAfterHeader, "a"}, {kDelay, "5000"}},
                            {{kAfterHeader, "a"}, {kWhenHeader, "failed"}, {kBatchHeader, "b"}},
                            {{kBatchHeader, "a"}, {"x-opt-unique-id", "outside"}}})
    EXPECT_EQ(try_send(batch_from(std::vector{member("a"), job(headers)})).error_code,
              kafka::ErrorCode::kInvalidRecord)
        << headers.back().first;
  send({job({{"x-opt-unique-id", "inside"}, {kBatchHeader, "a"}}), member("a")});
  EXPECT_EQ(counts("a"), Jobs({2, 0, 0}));
  set_topic("queue.batches", "false");
  EXPECT_EQ(try_send(batch_from(std::vector{member("a")})).error_code, kafka::ErrorCode::kInvalidRecord);
  EXPECT_EQ(host().partition().high_watermark(), Offset(3));
}

TEST_F(JobBatchesTest, AcceptedMembersAreListedOnceTheirResultsAreStored) {
  set_topic("queue.results.ms", "60000");
  send(std::vector(3, member("a")));
  take();
  accept({0, 2});
  const auto members = ask(kafka::DescribeBatchesRequest{.topic = "t", .name = "a", .lists_accepted = true});
  EXPECT_EQ(members.accepted, Jobs({0, 2}));
  EXPECT_EQ(host("results.t").partition().high_watermark(), Offset(2));
  const auto found =
      ask(kafka::ListResultsRequest{.topic = "results.t", .jobs = {0, 1, 2}}, "results.t").results;
  ASSERT_EQ(found.size(), 3U);
  EXPECT_TRUE(found[0].is_found && !found[1].is_found && found[2].is_found);
}

TEST_F(JobBatchesTest, ALaterPageOfABackupShowsAReleasedFollowerAsUntouched) {
  send({member("a"), follower("a")});
  accept(take());
  EXPECT_EQ(take(), Jobs({1}));
  EXPECT_EQ(unfinished(1, 1).at(0).delivery_count, 1);
  EXPECT_THAT(unfinished(0, 1), testing::ElementsAre(kafka::UnfinishedRun{1, 1}));
  const kafka::ListUnfinishedRequest of_older_client{.group_id = "t", .topic = "t"};
  EXPECT_EQ(world.client(leader()).call(of_older_client, 0).error_code,
            kafka::ErrorCode::kUnsupportedVersion);
}

TEST_F(JobBatchesTest, AFactKeepsAFailureWhoseRedriveTheLogLacks) {
  send({member("a")});
  say(share::VerdictKind::kReject, take());
  kafka::FactPage page =
      ask(kafka::ListFactsRequest{.topic = "t", .kind = std::string(kafka::kMemberFacts), .end_offset = 1})
          .page;
  for (const std::int64_t replaced_at : {1, 2}) {
    page.rows.at(0).numbers.at(kafka::kFactReplacedAt) = replaced_at;
    ask(kafka::SetFactsRequest{.topic = "t", .page = page});
    EXPECT_EQ(counts("a"), Jobs({0, 0, replaced_at - 1}));
  }
}

}  // namespace
}  // namespace kontiki::broker
