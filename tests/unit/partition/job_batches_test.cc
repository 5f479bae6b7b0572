// The batches of a queue are a function of its log, and count only the acceptances that the log names.

#include "base/prng.h"
#include "replica.h"
#include "support/pinned_bytes.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

class JobBatchesTest : public testing::Test {
 protected:
  using enum share::State;

  JobBatchesTest() {
    replica.elect(Term(1));
    for (const char* group : {"q", "other"}) begin_at(0, group);
  }
  const JobBatches& batches() const { return replica.partition.batches(); }
  // Each entry also passes through a snapshot.
  void commit() {
    while (replica.partition.applied().value < replica.log.size()) {
      replica.commit(1);
      Partition restored;
      ASSERT_TRUE(restored.restore(replica.partition.snapshot().bytes()));
      ASSERT_TRUE(restored.same_state(replica.partition));
      ASSERT_EQ(batches().broken_invariant(), "");
    }
  }
  void apply(const Command& command) {
    replica.propose(command);
    commit();
  }
  void begin_at(std::int64_t start, const char* group = "q") {
    apply(share::Change{group, share::Change::Kind::kBegin, Offset(start), {}, {}});
  }
  JoinJobBatches announcement(std::int32_t count, JoinJobBatches::Jobs jobs) const {
    jobs.first = replica.partition.log_end_offset();
    jobs.last = jobs.first + std::int64_t{count - 1};
    return {"q", now_ms, jobs.first, {jobs}};
  }
  void add(std::int32_t count, const JoinJobBatches::Jobs& jobs) {
    replica.propose(announcement(count, jobs));
    replica.produce(Batch{.count = count});
    commit();
  }
  static share::Change change_of(std::int64_t job, share::Part part, const char* group = "q") {
    part.first = part.last = Offset(job);
    return {group, share::Change::Kind::kParts, {}, {}, {part}};
  }
  void accept(std::int64_t job, const char* group = "q") {
    apply(change_of(job, {{}, {}, kFinished, 0, {}, 0, {}, true}, group));
  }
  void reject(std::int64_t job) { apply(change_of(job, {{}, {}, kArchiving, 1, share::Cause::kRejected})); }
  // The numbers are those of the unfinished, the accepted and the failed members.
  std::string counts(std::string_view name) const {
    const auto batch = batches().find(name);
    if (!batch) return "unknown";
    const RunTally all = batches().members().tally_of(*batch);
    return fmt::format("{} {} {}{}", all.open, all.succeeded, all.failed,
                       batches().due().contains(*batch) ? " due" : "");
  }
  static JobBatchPage::Row row(std::int64_t first, std::int64_t last, bool has_failed) {
    return {{Offset(first), Offset(last), {.has_failed = has_failed}}, "a"};
  }

  Replica replica;
  std::int64_t now_ms = 1000;
};

TEST_F(JobBatchesTest, AFollowerIsDueOnlyAfterTheLastMember) {
  add(2, {.batch = "a"});
  add(1, {.after = "a"});
  accept(0);
  accept(0);
  accept(1, "other");
  EXPECT_EQ(counts("a"), "1 1 0");
  accept(1);
  EXPECT_EQ(counts("a"), "0 2 0 due");
  apply(share::Change{
      .group = "q", .start = {}, .lock = {}, .parts = {}, .ranks = {{Offset(2), {Offset(2), 0}}}});
  EXPECT_EQ(counts("a"), "0 2 0");
}

TEST_F(JobBatchesTest, EveryEndButANamedAcceptanceIsAFailure) {
  add(5, {.batch = "a"});
  apply(change_of(3, {{}, {}, kAcquired, 1}));
  apply(change_of(3, {{}, {}, kFinished}));
  reject(1);
  apply(share::NoteJobs{
      .group = "q", .cancelled = {Offset(2)}, .changes = {change_of(2, {{}, {}, kFinished})}});
  NoteGaps lost;
  lost.gaps.add({Offset(4), Offset(5)});
  apply(lost);
  EXPECT_EQ(counts("a"), "1 0 4");
  begin_at(5);
  EXPECT_EQ(counts("a"), "0 0 5");
}

TEST_F(JobBatchesTest, AnAnnouncementEndsWithItsTerm) {
  apply(announcement(1, {.batch = "a"}));
  replica.elect(Term(2));
  replica.produce(Batch{});
  commit();
  EXPECT_TRUE(batches().is_empty());
}

TEST_F(JobBatchesTest, AJobThatReturnsRepairsOnlyItsOwnFailure) {
  add(2, {.batch = "a"});
  reject(0);
  reject(1);
  add(1, {.batch = "a", .earlier = Offset(0)});
  EXPECT_EQ(counts("a"), "1 0 1");
  add(1, {.batch = "a", .earlier = Offset(0)});
  EXPECT_EQ(counts("a"), "2 0 1");
  add(1, {.batch = "b"});
  add(1, {.batch = "b", .after = "c", .earlier = Offset(1)});
  EXPECT_EQ(counts("b"), "1 0 0");
  EXPECT_EQ(counts("c"), "unknown");
}

TEST_F(JobBatchesTest, AResetLetsMembersAndFollowersRunInTheirOrderAgain) {
  add(2, {.batch = "a"});
  add(1, {.after = "a"});
  for (const int job : {0, 1, 2}) accept(job);
  begin_at(1);
  EXPECT_EQ(counts("a"), "1 1 0");
  accept(1);
  EXPECT_EQ(counts("a"), "0 2 0 due");
}

TEST_F(JobBatchesTest, ABatchStaysForADayAndWithAFailureForThirty) {
  for (const char* name : {"good", "bad", "open"}) add(1, {.batch = name});
  accept(0);
  reject(1);
  const auto forget_at = [this](std::int64_t ms) { apply(ForgetJobBatches{ms, ms}); };
  forget_at(5000);
  forget_at(4999 + JobBatches::kKeptMs);
  EXPECT_EQ(counts("good"), "0 1 0");
  forget_at(5000 + JobBatches::kKeptMs);
  EXPECT_EQ(counts("good"), "unknown");
  EXPECT_EQ(counts("bad"), "0 0 1");
  forget_at(5000 + JobBatches::kFailedKeptMs);
  EXPECT_EQ(counts("bad"), "unknown");
  EXPECT_EQ(counts("open"), "1 0 0");
}

TEST_F(JobBatchesTest, AFullQueueForgetsNoBatchWithinTwoMinutes) {
  JoinJobBatches join{"q", now_ms, Offset(0)};
  for (Offset job(0); job.value < JobBatches::kBatchesMax; ++job)
    join.jobs.push_back({job, job, std::to_string(job.value)});
  replica.propose(join);
  replica.produce(Batch{.count = JobBatches::kBatchesMax});
  replica.propose(change_of(7, {{}, {}, kFinished}));
  replica.propose(ForgetJobBatches{now_ms, now_ms});
  replica.commit();
  now_ms += JobBatches::kLeastKeptMs;
  EXPECT_TRUE(batches().has_room(0, 1, now_ms - 1));
  EXPECT_FALSE(batches().has_room(1, 1, now_ms - 1));
  EXPECT_TRUE(batches().has_room(1, 1, now_ms));
  EXPECT_FALSE(batches().has_room(2, 2, now_ms));
  replica.propose(announcement(1, {.batch = "new"}));
  replica.produce(Batch{});
  replica.commit();
  EXPECT_EQ(counts("7"), "unknown");
  EXPECT_EQ(std::ssize(batches().all()), JobBatches::kBatchesMax);
}

TEST_F(JobBatchesTest, TheUnfinishedJobsWinOverAPage) {
  replica.produce(Batch{.count = 4});
  apply(share::AdoptNotes{"q", {change_of(0, {{}, {}, kFinished})}});
  apply(JobBatchPage{"q", false, Offset(0), Offset(4), {row(0, 2, false), row(3, 3, true)}});
  EXPECT_EQ(counts("a"), "3 1 0");
  apply(share::AdoptNotes{"q", {change_of(1, {{}, {}, kFinished}), change_of(3, {{}, {}, kFinished})}});
  apply(change_of(2, {{}, {}, kFinished}));
  EXPECT_EQ(counts("a"), "0 2 2");
  apply(JobBatchPage{"q", false, Offset(0), Offset(4)});
  EXPECT_TRUE(batches().is_empty());
}

TEST_F(JobBatchesTest, APromotionDecidesNoFollowerWhileMembersMayBeUnseen) {
  apply(FollowSource{Offset(0), 1});
  replica.propose(JoinJobBatches{.group = "q", .lacks_records = true});
  replica.produce(Batch{});
  add(1, {.after = "a"});
  const Replica before = replica;
  apply(PromoteCopy{});
  EXPECT_EQ(counts("a"), "unknown");
  replica = before;
  apply(JobBatchPage{"q", false, Offset(0), Offset(2)});
  apply(PromoteCopy{});
  EXPECT_EQ(counts("a"), "0 0 0 due");
}

TEST(JobRuns, AreTheStatesOfSingleJobs) {
  Prng prng(116);
  JobRuns runs;
  std::map<Offset, RunState> single;
  for (int step = 0; step < 3000; ++step) {
    const Offset first(static_cast<std::int64_t>(prng.below(40)));
    const Offset last = first + static_cast<std::int64_t>(prng.below(6));
    const RunState state{.batch = JobBatchNumber(static_cast<std::int64_t>(prng.below(2))),
                         .waits = prng.chance(1, 2)};
    const auto end = [](RunState& one) { one.is_open = one.waits = false; };
    const std::uint64_t choice = prng.below(3);
    choice == 0   ? runs.put({first, last, state})
    : choice == 1 ? runs.erase(first, last)
                  : runs.edit(first, last, end);
    for (Offset job = first; job <= last; ++job) {
      if (choice == 0) single[job] = state;
      if (choice == 1) single.erase(job);
      if (choice == 2 && single.contains(job)) end(single[job]);
    }
    ASSERT_EQ(runs.broken_invariant(), "");
    for (Offset job(0); job < Offset(50); ++job)
      ASSERT_EQ(runs.state_of(job), single.contains(job) ? std::optional(single[job]) : std::nullopt);
  }
}

TEST_F(JobBatchesTest, TheStoredBytesStay) {
  const JoinJobBatches join{
      "q", 2, Offset(3), {{Offset(4), Offset(5), "a", "b", When::kEnded, Offset(1)}}, true};
  const JobRun run{Offset(4), Offset(5), {JobBatchNumber(6), Offset(7), When::kFailed, true, false, true}};
  support::PinnedBytes pins;
  for (const Command& command : std::vector<Command>{
           join, JobBatchPage{"q", true, Offset(3), Offset(9), {{run, "a"}}}, ForgetJobBatches{2, 3, true},
           change_of(2, {{}, {}, kFinished, 0, {}, 0, {}, true})})
    pins.add_command(command, decode);
  add(2, {.batch = "a", .after = "b"});
  reject(0);
  apply(join);
  EXPECT_EQ(replica.partition.snapshot().text()[4], 15);
  pins.add_snapshot(replica.partition);
  pins.check("partition-batches.hex");
}

}  // namespace
}  // namespace kontiki::partition
