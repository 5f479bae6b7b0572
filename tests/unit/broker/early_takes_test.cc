// A take that expects no results. Its taker says so, or its member id.

#include "kafka/messages/list_jobs.h"
#include "kafka/messages/take_jobs.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class EarlyTakesTest : public QueuesTest {
 protected:
  static constexpr const char* kMarked = "http-0123456789anabcdef-0123456789ab";
  static constexpr const char* kPlain = "http-0123456789ababcdef-0123456789ab";

  EarlyTakesTest() {
    set_topic("queue.enable", "true");
    set_topic("queue.results.ms", "60000");
    for (int job = 0; job < 2; ++job) send({record("v", "x-opt-delivery-id", std::to_string(job))});
    EXPECT_TRUE(world.wait_leader("results.t", 0));
  }
  Uuid queue_id() { return world.broker(0).shard(0).cluster().topic("t")->id; }
  kafka::TakeJobsResponse take_as(const char* member, const kafka::SentTaker& taker = {}) {
    const kafka::TakeJobsRequest request{.group_id = "t",
                                         .topic_id = queue_id(),
                                         .partitions = {0},
                                         .member_id = member,
                                         .max_wait_ms = 500,
                                         .max_records = 2,
                                         .lock_ms = 600'000,
                                         .taker = taker};
    return world.client(leader()).call(request, 0);
  }
  // Accepts the job, and returns the error that is stored in place of its result.
  std::string error_after_accepting(std::int64_t job, const char* member, std::optional<Slice> result = {},
                                    const kafka::SentTaker& taker = {}) {
    const kafka::SettleJobsRequest accept{
        "t",
        queue_id(),
        {{.offset = job, .delivery_count = 1, .member_id = member, .result = result, .taker = taker}}};
    EXPECT_EQ(world.client(leader()).call(accept, 0).results.at(0).error_code, kafka::ErrorCode::kNone);
    run(2);
    const kafka::ListJobsRequest request{
        .topic = "results.t", .of_letters = true, .id = std::to_string(job), .value_bytes_max = INT32_MAX};
    EXPECT_TRUE(world.wait_leader("results.t", 0));
    return world.client(*world.leader("results.t", 0)).call(request, 0).jobs.at(0).result_error;
  }
};

TEST_F(EarlyTakesTest, AJobFromBeforeTheRuleGetsAnErrorInPlaceOfNullAlsoAfterARestart) {
  set_topic("queue.results.ms", "0");
  ASSERT_FALSE(take_as(kMarked).partitions.empty());
  set_topic("queue.results.ms", "60000");
  restart_all();
  run(2);
  EXPECT_EQ(error_after_accepting(0, kMarked), "The job had started before its queue kept results.");
  EXPECT_EQ(error_after_accepting(1, kMarked, Slice::copy_of(std::string("r"))), "");
}

TEST_F(EarlyTakesTest, AQueueWithResultsSendsAMarkedTakeBack) {
  const auto refused = take_as(kMarked);
  EXPECT_TRUE(refused.partitions.empty());
  EXPECT_TRUE(refused.has_jobs);
  EXPECT_TRUE(refused.keeps_results);
  ASSERT_FALSE(take_as(kPlain).partitions.empty());
  EXPECT_EQ(error_after_accepting(0, kPlain), "");
}

TEST_F(EarlyTakesTest, ATakerCountsInPlaceOfTheMemberId) {
  const kafka::SentTaker early{.kind = 1, .expects_no_results = true};
  const auto refused = take_as(kPlain, early);
  EXPECT_TRUE(refused.partitions.empty() && refused.has_jobs && refused.reads_takers);
  EXPECT_EQ(take_as(kPlain, {.kind = 3}).error_code, kafka::ErrorCode::kInvalidRequest);
  EXPECT_EQ(take_as(kPlain, {.kind = 1, .name = "a b"}).error_code, kafka::ErrorCode::kInvalidRequest);
  ASSERT_FALSE(take_as(kMarked, {.kind = 1}).partitions.empty());
  EXPECT_EQ(error_after_accepting(0, kMarked, {}, {.kind = 1}), "");
  EXPECT_EQ(error_after_accepting(1, kMarked, {}, early),
            "The job had started before its queue kept results.");
}

}  // namespace
}  // namespace kontiki::broker
