// A replayed handler gets what an earlier delivery has seen: the order of the ends, and the errors that it has caught.
// A partition without room for a call lets the parent wait without a worker.

#include "children_fixture.h"

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using share::VerdictKind;
using testing::ElementsAre;
using testing::IsEmpty;

class ReplayedStepsTest : public ChildrenFixture {
 protected:
  static Sent error_of(std::string name) {
    Sent sent = step(std::move(name), "declined");
    sent.is_error = true;
    return sent;
  }
  void release_naming(const Job& job, std::string name) {
    settle(job, {.kind = static_cast<std::int8_t>(VerdictKind::kRelease),
                 .failed_steps = {{static_cast<std::int8_t>(StepKind::kValue), std::move(name)}}});
  }
};

TEST_F(ReplayedStepsTest, ACaughtErrorStaysUntilAVerdictNamesIt) {
  Job job = new_parent();
  ASSERT_EQ(save(job, error_of("charge")), ErrorCode::kNone);
  ASSERT_EQ(save(job, step("fallback", "1")), ErrorCode::kNone);
  release_naming(job, "fallback");
  job = job_of(parents);
  EXPECT_THAT(texts_of(ask(saving(job, {step("charge", "7")})).steps), ElementsAre("charge=declined"));
  release_naming(job, "charge");
  job = job_of(parents);
  EXPECT_THAT(read(job), ElementsAre("fallback=1"));
  ASSERT_EQ(save(job, step("charge", "7")), ErrorCode::kNone);
  EXPECT_THAT(read(job), ElementsAre("fallback=1", "charge=7"));
}

TEST_F(ReplayedStepsTest, WaitsKeepTheOrderOfTheirEndsThroughARedrive) {
  ASSERT_EQ(wait(new_parent(), {signal_within(-1), nap_of(900, "late"), nap_of(500, "early")}),
            ErrorCode::kNone);
  run(2);
  const Job job = job_of(parents);
  EXPECT_THAT(read(job), ElementsAre("go=open", "early=", "late="));
  ASSERT_EQ(signal(job.offset, "yes"), ErrorCode::kNone);
  reject(job, "no");
  redrive();
  EXPECT_THAT(read(job_of(parents)), ElementsAre("early=", "late=", "go=yes"));
}

TEST_F(ReplayedStepsTest, ATakeBringsTheStepsUnlessTheEndOfAWaitNeedsACommit) {
  ASSERT_EQ(wait(new_parent(), {signal_within(-1)}), ErrorCode::kNone);
  ASSERT_EQ(wait(new_parent(), {nap_of(500)}), ErrorCode::kNone);
  ASSERT_EQ(signal(0, "yes"), ErrorCode::kNone);
  run(2);
  const auto taken =
      ask(kafka::TakeJobsRequest{
              .group_id = "t", .topic_id = topic_id(), .partitions = {0}, .member_id = "m", .max_records = 2})
          .partitions.at(0);
  EXPECT_THAT(taken.with_steps, ElementsAre(0, 1));
  ASSERT_THAT(taken.steps, testing::SizeIs(1));
  EXPECT_THAT(texts_of(taken.steps.front().steps), ElementsAre("go=yes"));
}

class CallsInLittleMemoryTest : public ChildrenFixture {
 protected:
  static World::Options with_little_room() {
    World::Options options{.nodes = 3, .shards = 1, .seed = 1};
    options.limits.state_bytes_max = 1'200'000;
    return options;
  }
  CallsInLittleMemoryTest() : ChildrenFixture(with_little_room()) {}
};

TEST_F(CallsInLittleMemoryTest, AParentWithoutRoomFreesItsWorkerAndCallsLater) {
  const Job late = new_parent();
  std::vector<Job> earlier;
  while (state_of(parents).calls().bytes_at_depth(1) < partition::Calls::kReservedBytesOfDepth) {
    earlier.push_back(new_parent());
    ASSERT_THAT(open_call(earlier.back(), Children(kCallChildrenMax)).unfinished,
                testing::SizeIs(kCallChildrenMax));
  }
  run(1);
  EXPECT_THAT(call(late, Children(1)), IsEmpty());
  EXPECT_THAT(jobs_of(parents), IsEmpty()) << "it must not come again at once";
  for (const Job& parent : earlier) accept(parent);
  run(2);
  const Job again = job_of(parents);
  EXPECT_EQ(again.deliveries, 1);
  EXPECT_THAT(call(again, Children(1)), ElementsAre(0));
}

}  // namespace
}  // namespace kontiki::broker
