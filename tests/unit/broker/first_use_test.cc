// A queue that nobody has configured gives a job its priority, its unique id, its batch, its result and its tries.

#include "kafka/first_place.h"
#include "kafka/job_headers.h"
#include "kafka/messages/create_topics.h"
#include "kafka/messages/list_jobs.h"
#include "kafka/messages/take_jobs.h"
#include "model/priority.h"
#include "queue_fixture.h"

#include <gmock/gmock.h>

#include <map>

namespace kontiki::broker {
namespace {

class FirstUseTest : public QueuesTest {
 protected:
  FirstUseTest() { set_topic("queue.enable", "true"); }

  const metadata::Topic* topic_named(const std::string& name) {
    return world.broker(leader()).shard(0).cluster().topic(name);
  }
  std::string stored(const char* setting, const std::string& topic = "t") {
    const metadata::Configs& configs = topic_named(topic)->configs;
    return configs.contains(setting) ? configs.at(setting) : "unset";
  }
  NewRecord job_with_token(std::string_view header, std::string_view value) {
    NewRecord job = record("v", header, value);
    job.add({kafka::kAddTokenHeader, as_bytes(std::to_string(++tokens))});
    return job;
  }
  // Returns the reason of a refusal.
  std::string add(std::string_view header, std::string_view value) {
    const std::vector<NewRecord> jobs{job_with_token(header, value)};
    const auto answer = try_send(batch_from(jobs));
    return answer.error_code == kafka::ErrorCode::kNone ? "" : answer.error_message.value_or("refused");
  }
  std::string create(const std::string& name, bool is_queue) {
    kafka::CreateTopicsRequest request;
    request.timeout_ms = 5000;
    request.topics.push_back({name, 1, 2, {}, {}});
    if (is_queue) request.topics[0].configs.push_back({"queue.enable", "true"});
    const auto response = world.client(0).call(request, 7);
    run(1);
    return response.topics.at(0).error_message.value_or("");
  }

  // The offsets of the jobs that it gets, with their counts of deliveries.
  std::map<std::int64_t, std::int16_t> take(std::int32_t lock_ms = 600'000) {
    member = "m" + std::to_string(++takes);
    const kafka::TakeJobsRequest request{.group_id = "t",
                                         .topic_id = topic_named("t")->id,
                                         .partitions = {0},
                                         .member_id = member,
                                         .max_wait_ms = 500,
                                         .max_records = 10,
                                         .lock_ms = lock_ms};
    std::map<std::int64_t, std::int16_t> jobs;
    for (const auto& partition : world.client(leader()).call(request, 0).partitions)
      for (const auto& range : partition.acquired_records)
        for (std::int64_t job = range.first_offset; job <= range.last_offset; ++job)
          jobs[job] = range.delivery_count;
    return jobs;
  }
  void settle(std::int64_t job, std::int16_t deliveries, share::VerdictKind kind,
              std::optional<Slice> result = {}) {
    kafka::SettleJobsRequest request{
        "t",
        topic_named("t")->id,
        {{.offset = job, .delivery_count = deliveries, .member_id = member, .result = result}}};
    request.verdicts[0].kind = static_cast<std::int8_t>(kind);
    EXPECT_EQ(world.client(leader()).call(request, 0).results.at(0).error_code, kafka::ErrorCode::kNone);
  }
  kafka::ListJobsResponse::Job shown(std::int64_t job) {
    kafka::ListJobsRequest request{.topic = "t", .value_bytes_max = INT32_MAX};
    request.offset = job;
    return world.client(leader()).call(request, 0).jobs.at(0);
  }
  // Takes jobs until none comes. `fail` ends the try of each. The result has the last delivery of each job.
  std::map<std::int64_t, std::int16_t> tries_until_dead(std::int32_t lock_ms, const auto& fail) {
    std::map<std::int64_t, std::int16_t> last;
    for (auto jobs = take(lock_ms); !jobs.empty(); jobs = take(lock_ms))
      for (const auto& [job, deliveries] : jobs) {
        last[job] = deliveries;
        fail(job, deliveries);
      }
    return last;
  }

  int tokens = 0;
  int takes = 0;
  std::string member;  // of the last take; as with a worker, each take has its own
};

TEST_F(FirstUseTest, TheFirstJobTurnsEachFeatureOnAndIsObeyed) {
  EXPECT_EQ(add("x-opt-priority", "normal"), "");
  EXPECT_EQ(stored("queue.priorities"), "unset");
  EXPECT_EQ(add("x-opt-priority", "high"), "");
  EXPECT_EQ(stored("queue.priorities"), "true");
  for (int repeat = 0; repeat < 2; ++repeat) EXPECT_EQ(add(kUniqueIdHeader, "u"), "");
  EXPECT_EQ(stored("queue.unique.until"), "finished");
  EXPECT_EQ(host().partition().high_watermark(), Offset(3)) << "the first job already holds its id";
  EXPECT_EQ(add("x-opt-batch", "b"), "");
  EXPECT_EQ(stored("queue.batches"), "true");
  EXPECT_TRUE(host().partition().batches().find("b"));
}

TEST_F(FirstUseTest, AChoiceOfTheOperatorRefusesTheJobAndStays) {
  set_topic("queue.priorities", "false");
  set_topic("queue.unique.until", "off");
  set_topic("queue.batches", "false");
  for (const auto& [header, value] :
       {std::pair("x-opt-priority", "low"), std::pair("x-opt-unique-id", "u"), std::pair("x-opt-batch", "b")})
    EXPECT_THAT(add(header, value), testing::HasSubstr("turned off")) << header;
  EXPECT_EQ(host().partition().high_watermark(), Offset(0));
  EXPECT_EQ(stored("queue.priorities"), "false");
}

TEST_F(FirstUseTest, ARefusedJobTurnsNothingOn) {
  EXPECT_THAT(add("x-opt-priority", "urgent"), testing::HasSubstr("must be"));
  EXPECT_NE(add("x-opt-batch", ""), "");
  set_topic("queue.ordered", "true");
  EXPECT_THAT(add("x-opt-priority", "high"), testing::HasSubstr("ordered"));
  EXPECT_THAT(add("x-opt-batch", "b"), testing::HasSubstr("ordered"));
  EXPECT_EQ(stored("queue.priorities") + stored("queue.batches"), "unsetunset");
  EXPECT_EQ(host().partition().high_watermark(), Offset(0));
}

TEST_F(FirstUseTest, TheHeadersOfKafkasProducersAndOfMergedJobsStayIdle) {
  NewRecord merged = job_with_token(kUniqueIdHeader, "u");
  merged.add({kafka::kFirstPlaceHeader, as_bytes(kafka::first_place("t", 0, 7))});
  send({record("v", kUniqueIdHeader, "u"), record("v", kUniqueIdHeader, "u"),
        record("v", "x-opt-priority", "high"), merged});
  EXPECT_EQ(host().partition().high_watermark(), Offset(4));
  EXPECT_EQ(stored("queue.priorities") + stored("queue.unique.until"), "unsetunset");
}

TEST_F(FirstUseTest, ATimeForUniqueIdsReplacesWhatAJobHasSet) {
  EXPECT_EQ(add(kUniqueIdHeader, "u"), "");
  run(1);
  set_topic("queue.unique.ms", "60000");
  EXPECT_EQ(add(kUniqueIdHeader, "w"), "");
  EXPECT_EQ(stored("queue.unique.until"), "unset");
}

TEST_F(FirstUseTest, AHundredFirstUsesSurviveTheDeathOfTheLeader) {
  std::vector<std::vector<NewRecord>> adds;
  for (int job = 0; job < 100; ++job) {
    adds.push_back({job_with_token(kUniqueIdHeader, std::to_string(job % 50))});
    adds.back()[0].add({kPriorityHeader, as_bytes("high")});
  }
  const std::size_t first_leader = leader();
  for (const auto& jobs : adds) host().produce(batch_from(jobs), INT64_MAX / 2, [](const ProduceResult&) {});
  world.crash(first_leader);
  run(5);
  int answers = 0;
  for (const auto& jobs : adds)
    host().produce(batch_from(jobs), INT64_MAX / 2, [&answers](const ProduceResult& result) {
      EXPECT_EQ(result.error, kafka::ErrorCode::kNone);
      ++answers;
    });
  ASSERT_TRUE(world.wait([&] { return answers == 100; }));
  EXPECT_EQ(host().partition().high_watermark(), Offset(50));
  EXPECT_EQ(stored("queue.priorities"), "true");
}

TEST_F(FirstUseTest, ANewQueueKeepsResultsUnlessTheNameOfTheirTopicIsTaken) {
  EXPECT_EQ(stored("queue.results.ms"), "unset") << "an adopted topic stays as it was";
  ASSERT_EQ(create("new", true), "");
  EXPECT_EQ(stored("queue.results.ms", "new"), "-1");
  EXPECT_EQ(topic_named("results.new"), nullptr);
  EXPECT_THAT(create("results.new", false), testing::HasSubstr("reserved"));
  ASSERT_EQ(create("results.taken", false), "");
  for (const std::string& name : {std::string("taken"), std::string(245, 'n')}) {
    ASSERT_EQ(create(name, true), "");
    EXPECT_EQ(stored("queue.results.ms", name), "unset");
  }
}

TEST_F(FirstUseTest, OnlyAValueCreatesTheTopicOfResults) {
  set_topic("queue.results.ms", "-1");
  send({record("v"), record("v")});
  ASSERT_EQ(take().size(), 2U);
  settle(0, 1, share::VerdictKind::kAccept);
  run(3);
  EXPECT_EQ(topic_named("results.t"), nullptr);
  EXPECT_TRUE(shown(0).has_no_result);
  settle(1, 1, share::VerdictKind::kAccept, Slice::copy_of(std::string("r")));
  run(5);
  ASSERT_NE(topic_named("results.t"), nullptr);
  EXPECT_EQ(topic_named("results.t")->partitions.at(0).target().size(), 3U);
  EXPECT_EQ(stored("retention.ms", "results.t"), "86400000");
  EXPECT_THAT(moved("results.t"), testing::ElementsAre(testing::StartsWith("r ")));
  EXPECT_FALSE(shown(1).has_no_result);
}

TEST_F(FirstUseTest, AQueueWithoutResultsRemembersThatItHasDroppedOne) {
  send({record("v"), record("v")});
  ASSERT_EQ(take().size(), 2U);
  settle(0, 1, share::VerdictKind::kAccept, Slice::copy_of(std::string("r")));
  settle(1, 1, share::VerdictKind::kAccept);
  EXPECT_TRUE(partition::Partition().restore(host().partition().snapshot().bytes()));
  restart_all();
  run(2);
  EXPECT_EQ(shown(0).outcome, kafka::ListJobsResponse::Job::kAccepted);
  EXPECT_THAT(shown(0).result_error, testing::HasSubstr("dropped"));
  EXPECT_EQ(shown(1).result_error, "");
  EXPECT_EQ(topic_named("results.t"), nullptr);
}

TEST_F(FirstUseTest, AJobGetsItsOwnTriesAlsoFromNewLeaders) {
  set_topic("queue.backoff.ms", "0");
  send({record("v"), record("v", kTriesHeader, "8"), record("v", kTriesHeader, "x")});
  const auto last = tries_until_dead(600'000, [&](std::int64_t job, std::int16_t deliveries) {
    if (job == 1 && deliveries >= 5 && deliveries % 2 == 1) {
      restart_all();
      run(2);
    }
    settle(job, deliveries, share::VerdictKind::kRelease);
  });
  EXPECT_THAT(last, testing::ElementsAre(testing::Pair(0, 5), testing::Pair(1, 8), testing::Pair(2, 5)));
}

TEST_F(FirstUseTest, ALostLockCostsAJobOneOfItsOwnTries) {
  set_topic("queue.backoff.ms", "0");
  send({record("v", kTriesHeader, "7"), record("v")});
  const auto last = tries_until_dead(5'000, [&](std::int64_t job, std::int16_t deliveries) {
    if (job == 0 && deliveries == 5) restart_all();
    run(12);
  });
  EXPECT_THAT(last, testing::ElementsAre(testing::Pair(0, 7), testing::Pair(1, 5)));
}

TEST_F(FirstUseTest, TriesThatTheQueueCannotGiveAreRefused) {
  EXPECT_THAT(add(kTriesHeader, "1001"), testing::HasSubstr("1000 at most"));
  EXPECT_EQ(add(kTriesHeader, "1000"), "");
  set_topic("queue.tries", "1");
  EXPECT_THAT(add(kTriesHeader, "2"), testing::HasSubstr("only once"));
  EXPECT_EQ(add(kTriesHeader, "1"), "");
}

}  // namespace
}  // namespace kontiki::broker
