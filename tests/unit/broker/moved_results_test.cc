// The way of a result from its acceptance to its topic, and look-ups on that way.

#include "kafka/messages/list_jobs.h"
#include "kafka/messages/list_unfinished.h"
#include "kafka/messages/take_jobs.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class MovedResultsTest : public QueuesTest {
 protected:
  static constexpr const char* kResults = "results.t";

  MovedResultsTest() {
    set_topic("queue.enable", "true");
    set_topic("queue.results.ms", "60000");
    for (int job = 0; job < 60; ++job) send({record("v", "x-opt-delivery-id", std::to_string(job))});
    EXPECT_TRUE(world.wait_leader(kResults, 0));
  }
  Uuid id_of_topic(const char* name) { return world.broker(0).shard(0).cluster().topic(name)->id; }
  // No request may do this.
  void set_target_open(bool is_open) {
    EXPECT_TRUE(world.submit(
        0, metadata::SetTopicConfigs{.id = id_of_topic(kResults),
                                     .set = {{"queue.takes.results", is_open ? "true" : "false"}},
                                     .remove = {}}));
    run(2);
  }
  bool gets_jobs(std::int32_t count) {
    const kafka::TakeJobsRequest request{.group_id = "t",
                                         .topic_id = id_of_topic("t"),
                                         .partitions = {0},
                                         .member_id = "m",
                                         .max_wait_ms = 500,
                                         .max_records = count};
    return !world.client(leader()).call(request, 0).partitions.empty();
  }
  bool accepts(std::int64_t job, const std::string& result) {
    const kafka::SettleJobsRequest request{
        "t",
        id_of_topic("t"),
        {{.offset = job, .delivery_count = 1, .member_id = "m", .result = Slice::copy_of(result)}}};
    return world.client(leader()).call(request, 0).results.at(0) == kafka::SettleJobsResponse::Result();
  }
  std::string shown_in(const std::string& topic, const char* id) {
    const kafka::ListJobsRequest request{
        .topic = topic, .of_letters = topic == kResults, .id = id, .value_bytes_max = INT32_MAX};
    EXPECT_TRUE(world.wait_leader(topic, 0));
    const auto jobs = world.client(*world.leader(topic, 0)).call(request, 0).jobs;
    return jobs.empty() || !jobs[0].result ? "none" : std::string(jobs[0].result->text());
  }
};

TEST_F(MovedResultsTest, AWaitingResultShowsAndKeepsItsLastTryInABackup) {
  set_target_open(false);
  ASSERT_TRUE(gets_jobs(1) && accepts(0, "r"));
  EXPECT_EQ(host().partition().snapshot().text()[4], 12);
  EXPECT_TRUE(partition::Partition().restore(host().partition().snapshot().bytes()));
  restart_all();
  run(5);
  EXPECT_EQ(shown_in("t", "0"), "r");
  const auto page =
      world.client(leader()).call(kafka::ListUnfinishedRequest{.group_id = "t", .topic = "t"}, 0);
  EXPECT_EQ(page.runs.at(0).first_offset, 0);
  EXPECT_EQ(page.runs.at(0).delivery_count, 0);
  set_target_open(true);
  EXPECT_EQ(shown_in(kResults, "0"), "r");
  EXPECT_EQ(moved(kResults).size(), 1U);
  run(60);
  EXPECT_EQ(shown_in(kResults, "0"), "none");
}

TEST_F(MovedResultsTest, WaitingResultsAreBoundedAndCostNoTry) {
  set_topic("queue.tries", "1");
  set_target_open(false);
  for (int job = 0; job < 49; ++job) ASSERT_TRUE(gets_jobs(1));
  for (int job = 0; job < 48; ++job) ASSERT_TRUE(accepts(job, std::string(256u << 10, 'r'))) << job;
  EXPECT_FALSE(gets_jobs(1));
  for (int round = 0; round < 8; ++round) {
    EXPECT_FALSE(accepts(48, "late"));
    run(5);
  }
  set_target_open(true);
  EXPECT_TRUE(accepts(48, "late"));
  run(5);
  EXPECT_EQ(host(kResults).partition().high_watermark(), Offset(49));
  EXPECT_TRUE(gets_jobs(1));
}

TEST_F(MovedResultsTest, ARecreatedQueueHasNoResultOfItsPredecessor) {
  ASSERT_TRUE(gets_jobs(1) && accepts(0, "r"));
  run(1);
  EXPECT_EQ(shown_in(kResults, "0"), "r");
  ASSERT_TRUE(world.submit(0, metadata::DeleteTopic{id_of_topic("t")}));
  world.create_topic("t", 1, 3, {{"queue.enable", "true"}, {"queue.results.ms", "60000"}});
  run(1);
  EXPECT_EQ(shown_in(kResults, "0"), "none");
}

}  // namespace
}  // namespace kontiki::broker
