// No parent and no child waits for ever, whatever is lost between their partitions.

#include "children_fixture.h"
#include "kafka/messages/describe_share_records.h"

namespace kontiki::broker {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

class ChildOutagesTest : public ChildrenFixture {
 protected:
  bool is_held_up() {
    const auto& all = host_of(first).shard().findings().all();
    return std::ranges::any_of(
        all, [](const auto& one) { return one.second.kind == FindingKind::kChildrenHeldUp; });
  }
  // This queue has its only replica on a broker that leads no partition of "c".
  QueuePlace lonely_parents() {
    for (int i = 0;; ++i) {
      const QueuePlace place{"lonely" + std::to_string(i), 0};
      world.create_topic(place.queue, 1, 1, {{"queue.enable", "true"}});
      run(1);
      if (leader_of(place) != leader_of(first)) return place;
    }
  }
};

TEST_F(ChildOutagesTest, EndsSurviveTheDeathOfAllLeadersAtEachMoment) {
  for (std::int64_t after_us = 0; after_us <= 6000; after_us += 1500) {
    call(new_parent(), {{first}, {second}});
    reject(job_of(first), "down");
    accept(job_of(second), "2");
    world.sim().run_for(after_us);
    restart_all();
    run(5);
    const Job parent = job_of(parents);
    EXPECT_THAT(ends_of(parent), ElementsAre("rejected down", "accepted 2")) << after_us;
    accept(parent);
    EXPECT_EQ(unfinished_in(first) + unfinished_in(second), 0);
  }
}

TEST_F(ChildOutagesTest, AParentAddsAChildAgainThatItsQueueHasLost) {
  call(new_parent(), {{first}, {second}});
  commit_at(first, partition::ChildPage{"c", Offset(0), share::kOffsetMax});
  accept(job_of(first), "of an ordinary job");
  run(70);
  EXPECT_THAT(call(job_of(parents), {{first}, {second}}), ElementsAre(0, 1));
  EXPECT_EQ(state_of(second).high_watermark(), Offset(1));
  run(70);
  EXPECT_THAT(jobs_of(parents), IsEmpty()) << "it has all its children";
  accept(job_of(first), "1");
  accept(job_of(second), "2");
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("accepted 1", "accepted 2"));
}

TEST_F(ChildOutagesTest, TheChildrenOfACallThatItsQueueHasLostAreCancelled) {
  const Job parent = new_parent();
  add_children(Children(1), open_call(parent, Children(1)));
  run(10);
  commit_at(parents, partition::CallPage{"t", Offset(0), share::kOffsetMax});
  save_at(parent, {step("call", "", StepKind::kCall)}, true);
  call(job_of(parents), Children(1));
  run(70);
  const std::vector<Job> left = jobs_of(first);
  ASSERT_THAT(left, SizeIs(1));
  accept(left[0], "again");
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("accepted again"));
}

TEST_F(ChildOutagesTest, AChildRunsAgainIfTheCallIsNewerThanItsStep) {
  call(new_parent(), Children(2));
  partition::CallPage page = state_of(parents).calls().page(Offset(0), 1u << 20);
  page.calls.at(0).children[0] = {.end = ChildEnd::kAccepted, .is_in_step = true, .offset = Offset(0)};
  commit_at(parents, page);
  for (const Job& job : jobs_of(first)) accept(job, "first run");
  EXPECT_THAT(call(job_of(parents), Children(2)), ElementsAre(0));
  run(250);
  call(job_of(parents), Children(2));
  accept(job_of(first), "second run");
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("accepted second run", "accepted first run"));
}

TEST_F(ChildOutagesTest, AParentKeepsItsChildrenIfARestoreMovesIt) {
  call(new_parent(), Children(1));
  const Job moved = new_parent();
  partition::CallPage page = state_of(parents).calls().page(Offset(0), 1u << 20);
  page.calls.at(0).parent = Offset(moved.offset);
  commit_at(parents, page);
  commit_at(parents,
            partition::SaveSteps{"t", Offset(moved.offset), {{StepKind::kCall, StepState::kOpen, "call"}}});
  EXPECT_THAT(call(moved, Children(1)), ElementsAre(0));
  EXPECT_EQ(state_of(first).high_watermark(), Offset(1));
  accept(job_of(first), "1");
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("accepted 1"));
}

TEST_F(ChildOutagesTest, AParentWakesIfItsChildrensQueueIsGone) {
  call(new_parent(), Children(1));
  delete_queue("c");
  run(70);
  EXPECT_THAT(ends_of(job_of(parents)), ElementsAre("open"));
}

TEST_F(ChildOutagesTest, ChildrenBecomeOrdinaryJobsIfTheirParentsQueueIsGone) {
  set_topic("queue.dead.letters", kOut, "c");
  call(new_parent(), Children(3));
  delete_queue("t");
  const std::vector<Job> jobs = jobs_of(first);
  ASSERT_THAT(jobs, SizeIs(3));
  reject(jobs[0], "early");
  accept(jobs[1], "1");
  run(50);
  EXPECT_EQ(state_of({kOut, 0}).high_watermark(), Offset(0));
  run(80);
  create_queue("t", 1);
  run(70);
  reject(jobs[2], "late");
  run(2);
  EXPECT_THAT(moved(), ElementsAre(testing::HasSubstr("reason=early"), testing::HasSubstr("reason=late")));
  EXPECT_EQ(unfinished_in(first), 0);
}

TEST_F(ChildOutagesTest, AFailedChildIsNotCountedAsDeadWhileItsParentDoesNotAnswer) {
  set_topic("queue.dead.letters", kOut, "c");
  call(new_parent(), Children(1));
  delete_queue("t");
  reject(job_of(first), "early");
  run(5);
  ASSERT_EQ(state_of(first).children().archiving(), 1);
  const auto answer = ask_at(first, kafka::DescribeShareRecordsRequest{"c", {{"c", {0}}}});
  EXPECT_EQ(answer.topics.at(0).partitions.at(0).dead_letters_pending, 0);
  const JobCounts counts = count_jobs(host_of(first), "c", 0);
  EXPECT_EQ(std::pair(counts.given_up, counts.ready), std::pair(0L, 0L));
  ShareMetrics metrics;
  host_of(first).count(metrics);
  EXPECT_EQ(metrics.dead_letters_pending, 0);
}

TEST_F(ChildOutagesTest, ParentsWithoutALeaderHoldUpTheChildrensQueueAndLoseNothing) {
  const QueuePlace lonely = lonely_parents();
  add_at(lonely, std::vector(5, record("job")));
  for (const Job& parent : jobs_of(lonely)) call(parent, Children(4));
  const std::size_t broker = leader_of(lonely);
  world.crash(broker);
  run(5);
  for (const Job& job : jobs_of(first, 17)) accept(job, std::string(250'000, 'x'));
  run(15);
  EXPECT_THAT(jobs_of(first), IsEmpty());
  EXPECT_TRUE(is_held_up());
  world.start(broker);
  run(10);
  EXPECT_FALSE(is_held_up());
  for (const Job& job : jobs_of(first)) accept(job);
  run(1);
  const std::vector<Job> woken = jobs_of(lonely);
  ASSERT_THAT(woken, SizeIs(5));
  EXPECT_THAT(ends_of(woken[0]), testing::Each("accepted 250000 bytes"));
}

// The old leader lacks the call, which its successor has opened.
TEST_F(ChildOutagesTest, ALeaderThatIsCutOffCallsNoCallClosedAndNoChildUnknown) {
  const std::size_t old = leader();
  PartitionHost& deposed = host();
  world.cut_off(old);
  int refusals = 0;
  const CallId id{{1}};
  serve(deposed.shard(), ReportChildrenCall{deposed.id(), {first}, {id}},
        [&](const CallResult<ReportChildrenCall>& answer) { refusals += answer ? 0 : 1; });
  serve(deposed.shard(), CheckChildrenCall{deposed.id(), {}, {{id, {0}}}},
        [&](const CallResult<CheckChildrenCall>& answer) { refusals += answer ? 0 : 1; });
  run(20);
  EXPECT_EQ(refusals, 2);
}

}  // namespace
}  // namespace kontiki::broker
