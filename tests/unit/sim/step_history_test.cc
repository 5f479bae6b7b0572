// The checker of steps and child jobs refuses each kind of broken history.
#include "sim/check/step_history.h"

#include "model/record_headers.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

namespace kontiki::sim {
namespace {

using testing::HasSubstr;

JobStep step_with(const std::string& value) {
  return {.name = "charge", .value = Slice::copy_of(as_bytes(value))};
}

JobStep call_with(const std::vector<std::size_t>& results, ChildEnd last_end = ChildEnd::kAccepted) {
  CallOutcome outcome{.places = {{"parts", 0}}};
  for (const std::size_t number : results)
    outcome.children.push_back(
        {.end = ChildEnd::kAccepted,
         .text = Slice::copy_of(as_bytes(StepHistory::result_of_child("p1", number)))});
  outcome.children.back().end = last_end;
  return {.kind = StepKind::kCall, .name = "parts", .value = encode_call_outcome(outcome)};
}

TEST(StepHistory, ACommittedStepStaysAndKeepsItsValue) {
  StepHistory history;
  const StepHistory::Moment before = history.now();
  EXPECT_EQ(history.told("p1", step_with("paid")), "");
  EXPECT_EQ(history.read("p1", {}, before), "") << "the take was sent before the answer came";
  EXPECT_EQ(history.read("p2", {}, history.now()), "");
  EXPECT_EQ(history.read("p1", {step_with("paid")}, history.now()), "");
  EXPECT_THAT(history.read("p1", {}, history.now()), HasSubstr("runs again"));
  EXPECT_THAT(history.told("p1", step_with("paid twice")), HasSubstr("paid twice"));
}

TEST(StepHistory, AnAcknowledgedSignalDoesNotTimeOut) {
  StepHistory history;
  JobStep signal{.kind = StepKind::kSignal, .name = "go"};
  EXPECT_EQ(history.told("p1", signal), "");
  signal.state = StepState::kTimedOut;
  EXPECT_THAT(history.read("p1", {signal}, history.now()), HasSubstr("in state 2"));
}

TEST(StepHistory, ResultsKeepTheirOrderAndOnlyFailedChildrenRunAgain) {
  StepHistory history;
  EXPECT_THAT(history.told("p1", call_with({1, 0})), HasSubstr("child 0 of p1 has the result"));
  EXPECT_EQ(history.told("p1", call_with({0, 1}, ChildEnd::kRejected)), "");
  EXPECT_EQ(history.called("p1", 1, history.now()), "");
  EXPECT_THAT(history.called("p1", 0, history.now()), HasSubstr("called again"));
  EXPECT_EQ(history.told("p1", call_with({0, 1})), "");
}

TEST(StepHistory, AChildIsStoredOnce) {
  FoundLog log;
  const auto store = [&log](std::string_view value) {
    const NewRecord child(0, std::nullopt, as_bytes(value));
    Entry& entry = log.entries.emplace_back();
    entry.header.kind = EntryKind::kData;
    entry.payload = batch_from({&child, 1});
    return judge_stored_children(log);
  };
  EXPECT_EQ(store("a"), "");
  EXPECT_EQ(store("b"), "");
  EXPECT_THAT(store("a"), HasSubstr("stored twice"));
}

}  // namespace
}  // namespace kontiki::sim
