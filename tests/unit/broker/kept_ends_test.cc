// A queue keeps a job for the time of --keep after its end, however old the job is by then.

#include "broker/queue/share_host.h"
#include "kafka/messages/list_jobs.h"
#include "queue_fixture.h"

namespace kontiki::broker {
namespace {

class KeptEndsTest : public QueuesTest {
 protected:
  static constexpr std::int64_t kKeepS = 800;
  static constexpr std::int64_t kSettlingS = 310;  // after a start, until retention trusts the clock
  static constexpr std::int64_t kJobs = 100;

  explicit KeptEndsTest(World::Options options = {.nodes = 3, .small_wal = true})
      : QueuesTest(std::move(options)) {
    set_topic("queue.enable", "true");
    set_topic("retention.finished.ms", std::to_string(kKeepS * 1000).c_str());
    run(kSettlingS);
  }
  // They are an hour old, and their ids are their offsets. Job 0 is tiny, so a rewrite that leaves only it is worth its cost.
  void start_jobs(std::size_t bytes) {
    for (std::size_t i = 0; i < world.size(); ++i) replica(i).set_segment_bytes(64u << 10);
    for (std::int64_t job = 0; job < kJobs; ++job) {
      const std::string value(job == 0 ? 1 : bytes, 'v');
      NewRecord made(now_ms() - 3'600'000, std::nullopt, as_bytes(value));
      made.add({"x-opt-delivery-id", as_bytes(std::to_string(job))});
      send({made});
    }
    std::int64_t taken = 0;
    for (int round = 0; round < 20 && taken < kJobs; ++round, run(1))
      host().share()->take(
          {.group = "t", .member = "w", .records_max = 1000, .bytes_max = 4u << 20, .lock_ms = 3'600'000},
          [&](kafka::ErrorCode, const ShareAnswer& answer) { taken += share::records_in(answer.acquired); });
    ASSERT_EQ(taken, kJobs);
  }
  void accept(std::int64_t first, std::int64_t last) {
    share::Verdicts verdicts{.member = "w", .kind = share::VerdictKind::kAccept};
    for (std::int64_t job = first; job <= last; ++job) verdicts.records.push_back({Offset(job), 1, {}});
    bool is_ruled = false;
    host().share()->rule("t", verdicts, [&](kafka::ErrorCode, const auto& all) { is_ruled = !all.empty(); });
    ASSERT_TRUE(world.wait([&] { return is_ruled; }));
  }
  bool shows(std::int64_t job) {
    const auto answer =
        world.client(leader()).call(kafka::ListJobsRequest{.topic = "t", .id = std::to_string(job)}, 0);
    EXPECT_EQ(answer.error_code, kafka::ErrorCode::kNone);
    return !answer.jobs.empty();
  }
  multiraft::Replica& replica(std::size_t i) { return *world.host(i, "t", 0)->replica(); }
  void let_lead(std::size_t i) {
    run(2);  // a new leader hands over only to a follower that has answered it
    ASSERT_TRUE(leader() == i || replica(leader()).transfer_leader(World::node_id(i)));
    ASSERT_TRUE(world.wait([&] { return world.leader("t", 0) == i; }));
  }
};

TEST_F(KeptEndsTest, ARestartNeitherEndsNorRenewsTheTime) {
  start_jobs(10);
  accept(0, kJobs - 1);
  run(kKeepS - 40);
  restart_all();
  run(20);
  EXPECT_TRUE(shows(0));
  run(kSettlingS + 130);
  EXPECT_FALSE(shows(0));
}

// Job 0 never ends. The cleaning of the early jobs saves a snapshot behind the end of job 50.
TEST_F(KeptEndsTest, HeldSegmentsKeepALateJobOnEveryReplica) {
  start_jobs(10'000);
  accept(1, 49);
  accept(51, kJobs - 1);
  run(kKeepS - 20);
  EXPECT_TRUE(shows(49));
  accept(50, 50);
  run(100);
  ASSERT_TRUE(host().replica()->has_held());
  EXPECT_FALSE(shows(49));
  EXPECT_TRUE(shows(50));
  restart_all();
  run(10);
  world.is_founded();
  world.crash(2);
  world.node(2).disk().wipe();
  world.start(2);
  run(kSettlingS + 60);
  for (std::size_t i = 0; i < world.size(); ++i) {
    let_lead(i);
    EXPECT_TRUE(shows(50)) << i;
  }
  run(kKeepS - kSettlingS);
  EXPECT_FALSE(shows(50));
  EXPECT_TRUE(shows(0));
}

TEST_F(KeptEndsTest, ALimitOfBytesComesFirst) {
  set_topic("retention.bytes", "100000");
  start_jobs(10'000);
  accept(0, kJobs - 1);
  run(130);
  EXPECT_FALSE(shows(0));
}

TEST_F(KeptEndsTest, ALimitThatIsSetLaterCountsFromTheEnd) {
  set_topic("retention.ms", "-1");
  set_topic("retention.finished.ms", "-1");
  start_jobs(10'000);
  accept(0, kJobs - 1);
  set_topic("retention.ms", "30000");
  run(20);
  EXPECT_TRUE(shows(0));
  run(130);
  EXPECT_FALSE(shows(0));
}

}  // namespace
}  // namespace kontiki::broker
