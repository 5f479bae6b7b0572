// A replica works out the tries of jobs from its commands, and saves them with its snapshot.
#include "partition/tries/try_log.h"

#include "partition/partition.h"
#include "support/pinned_bytes.h"

#include <gtest/gtest.h>

namespace kontiki::partition {
namespace {

struct SavedTries {
  TryLog tries;
  Slice snapshot() const { return Partition().snapshot(nullptr, &tries); }
  auto restore(Bytes bytes) { return Partition().restore(bytes, nullptr, &tries); }
};

class TryLogTest : public testing::Test {
 protected:
  using State = share::State;
  using Verdict = share::VerdictKind;

  TryLogTest() {
    groups.apply(
        {.group = "q", .kind = share::Change::Kind::kBegin, .start = Offset(0), .lock = {}, .parts = {}});
  }

  static share::Part part(int first, int last, State state, std::int16_t deliveries = 0) {
    return {Offset(first), Offset(last), state, deliveries};
  }
  // Each command meets a replica that has just read its snapshot.
  void note(const Command& command) {
    ASSERT_TRUE(saved.restore(saved.snapshot().bytes()));
    saved.tries.prepare("q", 1000);
    saved.tries.note(decode(encode(command).bytes()).value(), groups, notes);
  }
  share::Change change(std::int64_t ms, share::Lock lock, std::vector<share::Part> parts) {
    share::Change made{
        .group = "q", .start = {}, .lock = std::move(lock), .parts = std::move(parts), .decided_ms = ms};
    note(made);
    notes.apply(made, groups);
    return made;
  }
  void announce(const share::NoteJobs& jobs) {
    note(jobs);
    notes.apply(jobs, groups);
  }
  std::string story(int job) const {
    const Offset offset(job);
    const JobHistory history = saved.tries.find({&offset, 1}, *groups.find("q")).at(offset);
    std::string text = history.is_incomplete ? "?" : "";
    for (const JobTry& one : history.tries)
      text += fmt::format("[{} {} {}..{} {}{}{}]", one.attempt, one.worker, one.started_ms, one.ended_ms,
                          one.outcome_name(), one.error.empty() ? "" : " ", one.error);
    return text;
  }

  share::Groups groups;
  share::JobNotes notes;
  SavedTries saved;
};

TEST_F(TryLogTest, OneChangeOfAKafkaClientEndsBeginsAndRenewsTries) {
  change(10, {"k", 500}, {part(0, 2, State::kAcquired, 1)});
  change(20, {"k", 500},
         {part(0, 0, State::kFinished), part(1, 1, State::kAvailable, 1), part(2, 2, State::kAcquired, 1),
          part(1, 1, State::kAcquired, 2)});
  EXPECT_EQ(story(0), "[1 k 10..20 accepted]");
  EXPECT_EQ(story(1), "[1 k 10..20 failed][2 k 20..-1 running]");
  EXPECT_EQ(story(2), "[1 k 10..-1 running]");
  EXPECT_EQ(story(3), "");
  support::PinnedBytes pinned;
  pinned.add_snapshot(saved);
  share::Part snoozed = part(2, 2, State::kBackingOff);
  snoozed.reason = "later";
  pinned.add_command(Command(change(30, signature_of("k", Verdict::kGiveBack), {snoozed})), decode);
  pinned.check("partition-tries.hex");
  EXPECT_EQ(story(2), "[1 k 10..30 snoozed later]");
}

TEST_F(TryLogTest, ALateVerdictReplacesTheLostTry) {
  change(10, {"w", 5}, {part(0, 3, State::kAcquired, 1)});
  announce({.group = "q", .failures = {{Offset(0), Offset(3), "silent"}}});
  change(15, {}, {part(0, 3, State::kAvailable, 1)});
  change(20, signature_of("w", Verdict::kAccept), {part(0, 0, State::kFinished)});
  announce({.group = "q", .failures = {{Offset(1), Offset(1), "broken"}}});
  change(20, signature_of("w", Verdict::kRelease), {part(1, 1, State::kAvailable, 1)});
  change(20, {"w", 5}, {part(2, 2, State::kAcquired, 1)});
  EXPECT_EQ(story(0), "[1 w 10..20 accepted]");
  EXPECT_EQ(story(1), "[1 w 10..20 failed broken]");
  EXPECT_EQ(story(2), "[1 w 10..-1 running]");
  EXPECT_EQ(story(3), "[1 w 10..15 lost silent]");
}

TEST_F(TryLogTest, CancelledAndDroppedJobsDoNotLookAccepted) {
  change(10, {"k", 5}, {part(0, 2, State::kAcquired, 1)});
  announce({.group = "q", .dropped = {part(2, 2, State::kAvailable, 1)}, .cancelled = {Offset(1)}});
  change(20, {}, {part(0, 2, State::kFinished)});
  EXPECT_EQ(story(0) + story(1) + story(2), "[1 k 10..20 accepted][1 k 10..20 cancelled][1 k 10..20 failed]");
}

TEST_F(TryLogTest, FinishedJobsAreForgottenFirstAndEachLossShows) {
  change(10, {"w", 5}, {part(0, 2, State::kAcquired, 1)});
  change(20, signature_of("w", Verdict::kGiveBack), {part(0, 0, State::kAvailable)});
  announce({.group = "q", .failures = {{Offset(1), Offset(2), "bad"}}});
  change(30, signature_of("w", Verdict::kReject), {part(1, 2, State::kFinished)});
  Histories& histories = saved.tries.histories();
  histories.shrink_to(histories.bytes() - 1);
  EXPECT_FALSE(histories.expire(Offset(0), 30));
  EXPECT_EQ(story(1) + story(2), "?[1 w 10..30 rejected bad]");
  EXPECT_TRUE(histories.expire(Offset(0), 31));
  EXPECT_EQ(story(0) + story(2), "[1 w 10..20 returned]?");
  histories.shrink_to(0);
  change(40, {"w", 5}, {part(0, 0, State::kAcquired, 1)});
  EXPECT_EQ(story(0), "?[1 w 40..-1 running]");
}

TEST(RunTimesTest, KeepsEachJobInAFewBytesUntilItsTimeIsOver) {
  constexpr int kJobs = 5000;
  const auto try_of = [](int job) {
    return JobTry{1, TryOutcome::kAccepted, job, job + job % 900, fmt::format("host-{}", job % 7)};
  };
  RunTimes times;
  std::set<Offset> all;
  for (int job = 0; job < kJobs; ++job) {
    times.add(Offset(job ^ 5), Offset(job ^ 5), try_of(job ^ 5), job);
    all.emplace(job);
  }
  EXPECT_LT(times.bytes(), 12u * kJobs);
  const auto found = times.find(all);
  for (int job = 0; job < kJobs; ++job) ASSERT_EQ(found.at(Offset(job)), try_of(job));
  times.expire(Offset(0), 4000);
  EXPECT_TRUE(times.find({Offset(2000)}).empty());
  EXPECT_EQ(times.find({Offset(4000)}).size(), 1u);
}

}  // namespace
}  // namespace kontiki::partition
