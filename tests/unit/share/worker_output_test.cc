// The output of workers in the letters that wait: it is whole, and bounded.

#include "share/worker_output.h"

#include "share/verdict.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::share {
namespace {

// Rejects 1000 locked records, of which `output_of` tells the output.
template <class OutputOf>
Change rejected_with(OutputOf output_of) {
  Groups groups;
  groups.apply({.group = "g",
                .kind = Change::Kind::kBegin,
                .start = Offset(0),
                .lock = {"worker", 1000},
                .parts = {{Offset(0), Offset(999), State::kAcquired, 1}}});
  Verdicts verdicts{.member = "worker", .kind = VerdictKind::kReject};
  for (int i = 0; i < 1000; ++i) verdicts.records.push_back({Offset(i), 1, "bad \xff byte", output_of(i)});
  return rule(groups, "g", verdicts, {.has_dead_letters = true}, Offset(0)).change;
}

TEST(WorkerOutputTest, NeighboursShareOneOutput) {
  const Change change = rejected_with([](int) { return std::string(kOutputBytesMax + 1, 'x'); });
  ASSERT_EQ(change.parts.size(), 1u);
  EXPECT_EQ(split_reason(change.parts[0].reason).reason, "bad \xef\xbf\xbd byte");
  EXPECT_EQ(split_reason(change.parts[0].reason).output, std::string(kOutputBytesMax, 'x'));
}

TEST(WorkerOutputTest, BeyondTheBoundLettersKeepOnlyTheirReasons) {
  const Change change = rejected_with([](int i) { return std::to_string(i) + std::string(4000, 'x'); });
  std::size_t bytes = 0;
  for (const Part& part : change.parts) {
    EXPECT_FALSE(split_reason(part.reason).reason.empty());
    bytes += split_reason(part.reason).output.size();
  }
  EXPECT_EQ(records_in(change.parts), 1000);
  EXPECT_LE(bytes, kWaitingOutputBytesMax);
  EXPECT_GT(bytes, kWaitingOutputBytesMax * 9 / 10);
}

}  // namespace
}  // namespace kontiki::share
