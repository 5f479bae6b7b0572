// The rows of children and the calls of parents in a partition's state.

#include "replica.h"

#include <gmock/gmock.h>

namespace kontiki::partition {
namespace {

using share::State;
using testing::ElementsAre;
using testing::IsEmpty;
using enum ChildEnd;

const CallId kSomeCall{{1}};
const QueuePlace kOtherQueue{"other", 2};

class ChildStateTest : public testing::Test {
 protected:
  ChildStateTest() {
    replica.elect(Term(1));
    commit(share::Change{"q", share::Change::Kind::kBegin, Offset(0), {}, {}});
  }

  const Children& children() const { return replica.partition.children(); }
  const Calls& calls() const { return replica.partition.calls(); }
  // Each state must hold its invariants, and come back from its snapshot.
  void check() {
    replica.commit();
    EXPECT_EQ(children().broken_invariant(), "");
    EXPECT_EQ(calls().broken_invariant(), "");
    Partition restored;
    EXPECT_TRUE(restored.restore(replica.partition.snapshot().bytes()));
    EXPECT_TRUE(restored.same_state(replica.partition));
  }
  void commit(const Command& command) {
    replica.propose(command);
    check();
  }
  AnnounceChildren announcement(int count) const {
    AnnounceChildren command{"q", {{kSomeCall, {kOtherQueue, Offset(7)}}}};
    for (int i = 0; i < count; ++i)
      command.calls[0].rows.push_back(
          {static_cast<std::uint16_t>(i), replica.partition.log_end_offset() + i});
    return command;
  }
  void add_children(int count) {
    commit(announcement(count));
    replica.produce(Batch{.count = count});
    check();
  }
  static share::Change change_to(std::int64_t job, State state, share::Cause cause = {}) {
    const auto deliveries = static_cast<std::int16_t>(state == State::kFinished ? 0 : 1);
    return {"q", share::Change::Kind::kParts, {}, {}, {{Offset(job), Offset(job), state, deliveries, cause}}};
  }
  std::vector<ChildEnd> ends() const {
    std::vector<ChildEnd> all;
    for (const auto& [job, tie] : children().open()) all.push_back(children().child_at(job)->row.end);
    return all;
  }
  static Call call_of(std::uint8_t id, std::int64_t parent) {
    return {.id = {{id}},
            .parent = Offset(parent),
            .name = "call",
            .places = {kOtherQueue},
            .children = {{}, {}}};
  }
  static EndChildren end_of(const QueuePlace& from, std::uint16_t number, std::string_view result) {
    return {from, {{kSomeCall, {{number, kAccepted, Offset(5), {Slice::copy_of(result)}}}}}};
  }

  Replica replica;
};

TEST_F(ChildStateTest, AnAnnouncementCountsOnlyWithItsRecordsInTheSameTerm) {
  const AnnounceChildren command = announcement(2);
  replica.propose(command);
  replica.partition.appended(command);
  EXPECT_EQ(replica.partition.offset_of_child(kSomeCall, 1), Offset(1));
  check();
  replica.elect(Term(2));
  replica.produce(Batch{.count = 2});
  check();
  EXPECT_TRUE(children().is_empty());
  EXPECT_EQ(replica.partition.offset_of_child(kSomeCall, 1), std::nullopt);
}

TEST_F(ChildStateTest, ReplicasNoteEachEnd) {
  add_children(6);
  commit(change_to(1, State::kArchiving, share::Cause::kRejected));
  commit(DeleteRecords{Offset(2)});
  commit(share::NoteJobs{
      .group = "q", .count = 1, .cancelled = {Offset(2)}, .changes = {change_to(2, State::kFinished)}});
  commit(change_to(3, State::kArchiving, share::Cause::kExpired));
  NoteGaps gaps;
  gaps.gaps.add({Offset(4), Offset(5)});
  commit(gaps);
  EXPECT_THAT(ends(), ElementsAre(kPurged, kRejected, kCancelled, kExpired, kLost, kUnfinished));
  EXPECT_EQ(children().archiving(), 2);
  EXPECT_EQ(children().due().at(kOtherQueue).size(), 5u);
}

TEST_F(ChildStateTest, AChildThatHasEndedElsewhereIsUnknownAndNotFailed) {
  add_children(3);
  commit(share::AdoptNotes{.group = "q", .changes = {change_to(1, State::kFinished)}});
  EXPECT_EQ(replica.partition.offset_of_child(kSomeCall, 1), std::nullopt);
  commit(share::Change{"q", share::Change::Kind::kBegin, Offset(2), {}, {}});
  EXPECT_THAT(ends(), ElementsAre(kUnfinished));
}

TEST_F(ChildStateTest, ASettledRowKeepsARepeatOutForTwoMinutes) {
  add_children(1);
  commit(change_to(0, State::kArchiving, share::Cause::kRejected));
  commit(SettleChildren{.at_ms = 1000, .settled = {Offset(0)}, .changes = {change_to(0, State::kFinished)}});
  EXPECT_EQ(replica.partition.job_notes().ending_of(Offset(0))->end, share::JobNotes::End::kDropped);
  commit(SettleChildren{.at_ms = 120'999, .due_ms = 120'999});
  EXPECT_EQ(replica.partition.offset_of_child(kSomeCall, 0), Offset(0));
  commit(SettleChildren{.at_ms = 121'000, .due_ms = 121'000});
  EXPECT_TRUE(children().is_empty());
}

TEST_F(ChildStateTest, PagesCarryTheOpenChildrenOfUnfinishedJobs) {
  const ChildPage page{"q", Offset(0), Offset(4), announcement(4).calls};
  add_children(4);
  commit(share::AdoptNotes{.group = "q", .changes = {change_to(1, State::kFinished)}});
  commit(ChildPage{"q", Offset(0), share::kOffsetMax});
  EXPECT_TRUE(children().is_empty());
  commit(page);
  commit(page);
  EXPECT_THAT(ends(), ElementsAre(kUnfinished, kUnfinished, kUnfinished));
}

TEST_F(ChildStateTest, OnlyTheFirstEndFromTheSavedPartitionCounts) {
  replica.produce(Batch{});
  commit(OpenCall{"q", call_of(1, 0)});
  commit(OpenCall{"q", call_of(2, 0)});
  EXPECT_EQ(calls().find(CallId{{2}}), nullptr);
  for (const EndChildren& end : {end_of({"other", 1}, 0, "forged"), end_of(kOtherQueue, 9, "none"),
                                 end_of(kOtherQueue, 0, "first"), end_of(kOtherQueue, 0, "second")})
    commit(end);
  EXPECT_EQ(calls().find(kSomeCall)->words.at(0).text, Slice::copy_of("first"));
  EXPECT_THAT(calls().complete(), IsEmpty());
  commit(end_of(kOtherQueue, 1, "last"));
  commit(ShelveChildren{kSomeCall, {0, 1}});
  EXPECT_THAT(calls().complete(), ElementsAre(kSomeCall));
  EXPECT_EQ(calls().word_bytes(), 0u);
}

TEST_F(ChildStateTest, EachEndOfAParentClosesItsCall) {
  replica.produce(Batch{.count = 6});
  for (std::uint8_t job = 0; job < 6; ++job)
    commit(OpenCall{"q", call_of(static_cast<std::uint8_t>(job + 1), job)});
  commit(DeleteRecords{Offset(1)});
  commit(change_to(1, State::kFinished));
  commit(change_to(2, State::kArchiving, share::Cause::kExpired));
  commit(share::NoteJobs{.group = "q", .count = 1, .cancelled = {Offset(3)}});
  commit(SaveSteps{"q", Offset(4), {{.kind = StepKind::kCall, .name = "call"}}});
  EXPECT_EQ(replica.partition.take_closed_calls().size(), 5u);
  commit(OpenCall{"q", call_of(9, 2)});
  EXPECT_EQ(calls().by_parent().size(), 1u);
}

TEST(CallOutcome, ComesBackFromItsBytesAndNoShorterOnesAreRead) {
  const CallOutcome outcome{
      {kOtherQueue},
      {{0, kAccepted, Offset(3), Slice()}, {0, kRejected, Offset(4), {}, Slice::copy_of("steps")}, {}}};
  const Slice value = encode_call_outcome(outcome);
  EXPECT_EQ(decode_call_outcome(value), outcome);
  EXPECT_EQ(counted_bytes_of_call(value.bytes()), value.size() - 5);
  for (std::size_t size = 0; size < value.size(); ++size)
    EXPECT_EQ(decode_call_outcome(value.sub(0, size)), std::nullopt);
}

}  // namespace
}  // namespace kontiki::partition
