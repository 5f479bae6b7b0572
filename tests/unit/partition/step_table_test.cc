// The steps of jobs in a partition's state: what replaces them, when a job waits, and when they go.

#include "replica.h"

#include <gmock/gmock.h>

namespace kontiki::partition {
namespace {

using share::State;

class StepTableTest : public testing::Test {
 protected:
  StepTableTest() {
    replica.elect(Term(1));
    replica.produce(Batch{.count = 40});
    commit(share::Change{"q", share::Change::Kind::kBegin, Offset(0), {}, {}});
    set(0, 39, State::kAcquired);
  }

  const StepTable& table() const { return replica.partition.steps(); }
  // Each state must hold its invariants, and come back from its snapshot.
  Index commit(const Command& command) {
    replica.propose(command);
    replica.commit();
    EXPECT_EQ(table().broken_invariant(), "");
    Partition restored;
    EXPECT_TRUE(restored.restore(replica.partition.snapshot().bytes()));
    EXPECT_TRUE(restored.same_state(replica.partition));
    return replica.partition.applied();
  }
  void set(std::int64_t first, std::int64_t last, State state,
           std::optional<share::VerdictKind> verdict = {}) {
    share::Part part{Offset(first), Offset(last), state};
    if (state != State::kFinished) part.deliveries = 1;
    if (state == State::kBackingOff) part.wait_ms = 1000;
    if (state == State::kArchiving) part.cause = share::Cause::kRejected;
    share::Lock lock = verdict ? share::signature_of("m", *verdict) : share::Lock();
    if (state == State::kAcquired) lock = {"m", 30};
    commit(share::Change{"q", share::Change::Kind::kParts, {}, std::move(lock), {part}});
  }
  Index save(std::int64_t job, JobSteps steps) {
    return commit(SaveSteps{"q", Offset(job), std::move(steps)});
  }
  void wait(std::int64_t job, const JobSteps& steps) {
    SaveSteps command{"q", Offset(job), steps};
    for (const JobStep& step : steps) command.awaited.push_back(step.key());
    commit(command);
    set(job, job, State::kBackingOff, share::VerdictKind::kGiveBack);
  }
  static JobStep done(StepKind kind, std::string name) {
    return {.kind = kind, .name = std::move(name), .value = Slice::copy_of("1")};
  }
  static JobStep open(StepKind kind, std::string name) {
    return {.kind = kind, .state = StepState::kOpen, .name = std::move(name)};
  }
  std::int64_t live_entries() const { return table().live_entries_in(Index(0), replica.partition.applied()); }
  std::vector<std::int64_t> jobs() const {
    std::vector<std::int64_t> all;
    for (auto job = table().next_job(Offset(0)); job; job = table().next_job(*job + 1))
      all.push_back(job->value);
    return all;
  }

  const JobStep charge = done(StepKind::kValue, "charge");
  Replica replica;
};

TEST_F(StepTableTest, OnlyAnOpenStepAndTheCursorAreReplaced) {
  const JobStep cursor = done(StepKind::kCursor, ""), signal = done(StepKind::kSignal, "charge");
  const Index first = save(3, {charge, cursor, open(StepKind::kSignal, "charge")});
  const Index second = save(3, {charge, cursor, signal});
  EXPECT_EQ(table().find(Offset(3), charge.key())->entry, first);
  EXPECT_EQ(table().find(Offset(3), cursor.key())->entry, second);
  EXPECT_EQ(table().find(Offset(3), signal.key())->entry, second);
  save(3, {signal});
  EXPECT_EQ(live_entries(), 2) << "an entry that changes nothing is not needed";
}

TEST_F(StepTableTest, AReplacedCursorFreesItsEntry) {
  save(3, {done(StepKind::kCursor, "")});
  const Index last = save(3, {done(StepKind::kCursor, "")});
  EXPECT_EQ(live_entries(), 1);
  EXPECT_EQ(table().next_live_entry(Index(0)), last);
}

TEST_F(StepTableTest, StepsGoWithTheirJobsAndNoOthers) {
  for (const std::int64_t job : {0, 15, 16, 17, 32, 39}) save(job, {charge});
  set(15, 16, State::kFinished);
  EXPECT_THAT(jobs(), testing::ElementsAre(0, 17, 32, 39));
  save(15, {charge});
  commit(DeleteRecords{Offset(18)});
  save(17, {charge});
  EXPECT_THAT(jobs(), testing::ElementsAre(32, 39));
  commit(share::Change{"other", share::Change::Kind::kBegin, Offset(40), {}, {}});
  commit(share::Change{"q", share::Change::Kind::kBegin, Offset(33), {}, {}});
  EXPECT_THAT(jobs(), testing::ElementsAre(39));
  set(39, 39, State::kFinished);
  EXPECT_EQ(table().bytes(), 0U);
  EXPECT_EQ(table().group(), "q") << "the cleaning of the log must know that it may have values";
}

TEST_F(StepTableTest, ADeadJobKeepsItsStepsUntilItsLetterHasArrived) {
  save(3, {charge});
  set(3, 3, State::kArchiving);
  const share::Part letter{Offset(3), Offset(3), State::kArchiving, 1, share::Cause::kRejected};
  commit(MovePlan{1, 0, LogId(4), {}, "q", true, {letter}});
  commit(MovePlan{2, 1, LogId(5), {}, "q", true, {letter}});
  EXPECT_THAT(jobs(), testing::ElementsAre(3));
  commit(EndMove{2});
  EXPECT_TRUE(table().is_empty());
}

TEST_F(StepTableTest, StepsAheadOfTheirRecordEndWithTheirTerm) {
  save(39, {charge});
  save(40, {charge});
  replica.elect(Term(2));
  EXPECT_THAT(jobs(), testing::ElementsAre(39));
}

TEST_F(StepTableTest, AJobIsDueFromTheEndOfAnAwaitedStepUntilItIsReady) {
  wait(3, {open(StepKind::kSleep, "nap"), open(StepKind::kSignal, "go")});
  wait(4, {open(StepKind::kSleep, "nap")});
  EXPECT_EQ(table().waiting(), (WaitingJobs{.for_sleep = 1, .for_signal = 1}));
  save(3, {done(StepKind::kSignal, "other")});
  save(4, {done(StepKind::kSignal, "nap")});
  EXPECT_TRUE(table().due().empty());
  save(3, {done(StepKind::kSignal, "go")});
  EXPECT_EQ(table().due().next(Offset(0)), Offset(3));
  set(3, 3, State::kBackingOff);
  EXPECT_EQ(table().due().count(), 1) << "a job that leaves its page still waits";
  set(3, 3, State::kAvailable);
  EXPECT_TRUE(table().due().empty());
  EXPECT_EQ(table().waiting(), WaitingJobs{.for_sleep = 1});
}

TEST_F(StepTableTest, ARetryIsNoWaitIfTheGiveBackWasLost) {
  const JobStep nap = open(StepKind::kSleep, "nap");
  commit(SaveSteps{.group = "q", .job = Offset(3), .steps = {nap}, .awaited = {nap.key()}});
  set(3, 3, State::kBackingOff, share::VerdictKind::kRelease);
  EXPECT_EQ(table().awaited_by(Offset(3)), std::nullopt);
}

TEST_F(StepTableTest, AnOperatorEndsOnlyOpenWaits) {
  const JobStep nap = open(StepKind::kSleep, "nap"), go = open(StepKind::kSignal, "go");
  const JobStep got = done(StepKind::kSignal, "got");
  save(3, {got});
  wait(3, {nap, go});
  commit(SaveSteps{.group = "q", .job = Offset(3), .ended = {nap.key(), go.key(), got.key()}});
  EXPECT_EQ(table().find(Offset(3), nap.key())->state, StepState::kDone);
  EXPECT_EQ(table().find(Offset(3), go.key())->state, StepState::kTimedOut);
  EXPECT_EQ(table().find(Offset(3), got.key())->state, StepState::kDone);
  EXPECT_TRUE(table().due().contains(Offset(3)));
}

TEST_F(StepTableTest, ASleepingJobTakesFewBytes) {
  StepTable many;
  const JobStep nap = open(StepKind::kSleep, "nap");
  for (std::uint32_t job = 0; job < 10'000; ++job)
    many.apply({.group = "q", .job = Offset(job), .steps = {nap}, .awaited = {nap.key()}},
               Index(2 * job + 1));
  EXPECT_EQ(many.waiting().for_sleep, 10'000);
  EXPECT_LT(many.bytes(), 10'000U * 32);
}

TEST(JobSteps, DecodingRefusesEachCutAndAnUnknownKind) {
  const JobSteps steps{{StepKind::kSignal, StepState::kTimedOut, "go", Slice::copy_of("v"), 3, 4, true}};
  const Slice bytes = encode_steps(steps);
  EXPECT_EQ(decode_steps(bytes.bytes()), steps);
  for (std::size_t size = 1; size < bytes.size(); ++size)
    EXPECT_EQ(decode_steps(bytes.bytes().first(size)), std::nullopt) << size;
  EXPECT_EQ(decode_steps(encode_steps({{.kind = static_cast<StepKind>(99)}}).bytes()), std::nullopt);
}

}  // namespace
}  // namespace kontiki::partition
