// An acceptance carries its result in the window, and progress belongs to one try.

#include "share/worker_result.h"

#include "share/progress_notes.h"
#include "share/standing.h"
#include "share/verdict.h"

#include <gtest/gtest.h>

namespace kontiki::share {
namespace {

class WorkerResultTest : public testing::Test {
 protected:
  WorkerResultTest() {
    groups.apply({.group = "q", .kind = Change::Kind::kBegin, .start = Offset(0), .lock = {}, .parts = {}});
    notes.apply(NoteJobs{.group = "q"}, groups);
    hand_out("first", 1);
  }
  void hand_out(const std::string& member, std::int16_t deliveries) {
    groups.apply({.group = "q",
                  .start = {},
                  .lock = {member, 1000},
                  .parts = {{Offset(0), Offset(9), State::kAcquired, deliveries}}});
  }
  Ruling accept_with(std::int64_t job, const std::string& text) {
    const Verdicts verdicts{
        .member = "first",
        .records = {
            {.offset = Offset(job), .deliveries = 1, .result_kind = ResultKind::kValue, .result = text}}};
    const Ruled ruled = rule(groups, "q", verdicts, settings, Offset(0));
    notes.apply(ruled.change, groups);
    EXPECT_EQ(window().broken_invariant(), "");
    return ruled.rulings.at(0);
  }
  const Window& window() const { return *groups.find("q"); }
  WorkerResult result_at(std::int64_t job) const {
    return result_in(window().find(Offset(job))->second.reason());
  }
  JobView view() const { return {.window = window(), .index = nullptr, .notes = notes, .end = Offset(10)}; }

  Groups groups;
  JobNotes notes;
  Settings settings{.accepted_ms = 1234};
};

TEST_F(WorkerResultTest, LargeResultsStayWholeAndSurviveASnapshot) {
  const std::string large(256u << 10, '\xff');
  for (int job = 0; job < 10; ++job) accept_with(job, std::to_string(job) + large);
  ByteWriter out;
  groups.write(out);
  ByteReader in(out.bytes());
  ASSERT_TRUE(groups.read(in));
  EXPECT_TRUE(groups.has_results());
  EXPECT_EQ(window().letter_bytes(), 0U);
  for (int job = 0; job < 10; ++job)
    EXPECT_TRUE(result_at(job) == (WorkerResult{1234, ResultKind::kValue, std::to_string(job) + large}));
}

TEST_F(WorkerResultTest, AJobWithAResultIsAcceptedAndNeverDead) {
  accept_with(3, "");
  EXPECT_EQ(result_at(3).value(), "");
  EXPECT_EQ(groups.archiving_records(), 0);
  EXPECT_EQ(standing_of(view(), Offset(3)).end, JobNotes::End::kAccepted);
  EXPECT_TRUE(first_in_memory(view(), JobState::kDead, Offset(0), Offset(10), 5).empty());
  EXPECT_EQ(last_finished(view(), Offset(10), 5), std::vector{Offset(3)});
  notes.apply(
      Change{.group = "q", .start = {}, .lock = {}, .parts = {{Offset(3), Offset(3), State::kFinished}}},
      groups);
  EXPECT_EQ(standing_of(view(), Offset(3)).end, JobNotes::End::kAccepted);
  EXPECT_FALSE(groups.has_results());
}

TEST_F(WorkerResultTest, ARepeatKeepsTheFirstResult) {
  EXPECT_EQ(accept_with(0, "a"), Ruling::kDone);
  EXPECT_EQ(accept_with(0, "b"), Ruling::kRepeated);
  EXPECT_EQ(result_at(0).value(), "a");
}

TEST_F(WorkerResultTest, AnOvertakenTryStoresNothing) {
  hand_out("second", 2);
  EXPECT_EQ(accept_with(0, "a"), Ruling::kOvertaken);
  EXPECT_FALSE(groups.has_results());
}

TEST_F(WorkerResultTest, WithoutTheRuleAnAcceptanceFinishesAtOnce) {
  settings.accepted_ms = 0;
  accept_with(0, "a");
  EXPECT_EQ(window().start(), Offset(1));
}

TEST_F(WorkerResultTest, AFullDiskTurnsOnlyLongResultsIntoErrors) {
  settings.lacks_room = true;
  accept_with(0, std::string(256, 'a'));
  accept_with(1, std::string(257, 'a'));
  EXPECT_EQ(result_at(0).text.size(), 256U);
  EXPECT_EQ(result_at(1), (WorkerResult{1234, ResultKind::kNoRoom}));
}

TEST_F(WorkerResultTest, TheStoredBytesAreFixedAndChecked) {
  const std::string reason = as_reason({0x0102, ResultKind::kError, "no"});
  EXPECT_EQ(reason, std::string("\2\2\1\0\0\0\0\0\0no", 11));
  for (const std::string& wrong : {std::string(), reason.substr(0, 8), '\4' + reason.substr(1)}) {
    ByteWriter out;
    write_cause(out, Cause::kAccepted, wrong);
    ByteReader in(out.bytes());
    Part part;
    EXPECT_FALSE(read_cause(in, part.cause, part.reason));
  }
}

TEST_F(WorkerResultTest, ProgressEndsWithItsTry) {
  ProgressNotes progress(4096);
  progress.set({LogId(1), Offset(2), "first", 1, "half"});
  EXPECT_EQ(progress.find(LogId(1), window(), Offset(2)), "half");
  EXPECT_FALSE(progress.find(LogId(2), window(), Offset(2)));
  hand_out("second", 1);
  EXPECT_FALSE(progress.find(LogId(1), window(), Offset(2)));
}

TEST_F(WorkerResultTest, TheOldestProgressGivesWay) {
  ProgressNotes progress(4096);
  for (const int job : {0, 1, 2, 0, 3})
    progress.set({LogId(1), Offset(job), "first", 1, std::string(1024, 'p')});
  EXPECT_LE(progress.bytes(), 4096U);
  for (const int job : {0, 1, 2, 3})
    EXPECT_EQ(progress.find(LogId(1), window(), Offset(job)).has_value(), job != 1);
  progress.forget(LogId(1), Offset(0), kOffsetMax);
  EXPECT_EQ(progress.bytes(), 0U);
}

}  // namespace
}  // namespace kontiki::share
