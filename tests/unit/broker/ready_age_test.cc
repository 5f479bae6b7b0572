// The age of the oldest ready job leaves out every wait, and a cancellation reaches every group.

#include "broker/queue/share_host.h"
#include "kafka/messages/steer_jobs.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class ReadyAgeTest : public QueuesTest {
 protected:
  ReadyAgeTest() : QueuesTest({.nodes = 3, .shards = 1, .seed = 1}) { set_topic("queue.enable", "true"); }

  void set_first_job(const char* group, share::Part part) {
    part.first = part.last = Offset(0);
    host().share()->job_admin().set_jobs(
        group, {part}, [](kafka::ErrorCode error) { EXPECT_EQ(error, kafka::ErrorCode::kNone); });
    run(1);
  }
  void back_off(std::int32_t wait_ms) {
    set_first_job(
        "t",
        {.first = {}, .last = {}, .state = share::State::kBackingOff, .deliveries = 1, .wait_ms = wait_ms});
  }
  std::int32_t steer_first_job(bool cancels) {
    const kafka::SteerJobsRequest request{.topic = "t", .cancels = cancels, .offsets = {0}};
    return world.client(leader()).call(request, 0).changed;
  }
  std::int64_t age_seconds() { return (now_ms() - host().share()->backlog("t").ready_since_ms + 500) / 1000; }
};

TEST_F(ReadyAgeTest, ABackOffIsNoPartOfIt) {
  send({record("job")});
  back_off(60'000);
  run(63);
  EXPECT_EQ(age_seconds(), 4);
  restart_all();
  run(5);
  EXPECT_LT(age_seconds(), 30);
}

TEST_F(ReadyAgeTest, ARetryHidesNoOlderJob) {
  send({record("retry"), record("old")});
  back_off(10'000);
  run(13);
  EXPECT_EQ(age_seconds(), 14);
}

TEST_F(ReadyAgeTest, AJobThatIsRunEarlyAges) {
  send({record("job", kDelay, "3600000")});
  run(5);
  EXPECT_EQ(steer_first_job(false), 1);
  run(3);
  EXPECT_EQ(age_seconds(), 3);
}

TEST_F(ReadyAgeTest, CancelEndsAJobThatOnlyASecondGroupHas) {
  host().share()->take({.group = "second", .member = "m", .records_max = 1, .bytes_max = 1u << 20},
                       [](kafka::ErrorCode, const ShareAnswer&) {});
  run(1);
  send({record("job")});
  set_first_job("t", {.first = {}, .last = {}, .state = share::State::kFinished});
  EXPECT_EQ(steer_first_job(true), 1);
  EXPECT_EQ(host().share_progress("second").value().lag, 0);
  EXPECT_EQ(steer_first_job(true), 0);
}

}  // namespace
}  // namespace kontiki::broker
