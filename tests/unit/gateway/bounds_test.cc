// The bounds on memory and on wrong passwords.
#include "coro/budget.h"
#include "gateway/calls/guesses.h"
#include "gateway/calls/json_spans.h"
#include "gateway/cluster/imports.h"
#include "sasl/scram.h"
#include "sim/simulation.h"

#include <gtest/gtest.h>

#include <string>

namespace kontiki::gateway {
namespace {

class BudgetTest : public ::testing::Test {
 protected:
  void settle() { world_.run_for(sim::kSecond / 10); }

  sim::Simulation world_{1};
  sim::SimNode& node_ = world_.add_node("n");
  const Loop loop_{node_.executor(0), node_.clock()};
  Budget budget_{loop_, 6400};
  Budget::Hold first_{budget_};
  Budget::Hold second_{budget_};
  Budget::Hold third_{budget_};
};

TEST_F(BudgetTest, HoldsThatBothNeedMoreTakeTurns) {
  first_.resize(3200);
  second_.resize(3200);
  const Task<> first = first_.grow_to(6000);
  const Task<> second = second_.grow_to(6000);
  settle();
  EXPECT_EQ(first_.bytes(), 6000u);
  EXPECT_EQ(second_.bytes(), 3200u);
  first_.resize(0);
  settle();
  EXPECT_EQ(second_.bytes(), 6000u);
}

TEST_F(BudgetTest, OnlyASmallHoldPassesALargeOneThatWaits) {
  Budget::Hold small(budget_);
  first_.resize(4000);
  const Task<> second = second_.grow_to(6400);
  const Task<> third = third_.grow_to(1000);
  const Task<> passing = small.grow_to(100);
  settle();
  EXPECT_EQ(second_.bytes() + third_.bytes(), 0u);
  EXPECT_EQ(small.bytes(), 100u);
  first_.resize(0);
  settle();
  EXPECT_EQ(second_.bytes(), 6400u);
  second_.resize(0);
  settle();
  EXPECT_EQ(third_.bytes(), 1000u);
}

TEST(ValueCount, CountsBracketsAndNothingInsideAString) {
  ValueCount count;
  for (const char c : std::string(R"({"a":[[["],[\",\\"]],[1]]} {"b)")) count.add({&c, 1});
  EXPECT_EQ(count.values(), 6u);
  EXPECT_EQ(count.wholes(), 1u);
  EXPECT_EQ(count.unfinished_bytes(), 3u);
}

TEST(ValueCount, APieceMayEndAnywhereInAString) {
  const std::string_view text = R"({"a\\":["\\\"],","\"\"[\\\\",""]} ["\")";
  const std::size_t first_end = text.find("} ") + 1;
  for (std::size_t step = 1; step <= text.size(); ++step) {
    ValueCount count;
    for (std::size_t at = 0; at < text.size(); at += step) count.add(text.substr(at, step));
    EXPECT_EQ(count.values(), 5u) << step;
    EXPECT_EQ(count.wholes(), 1u) << step;
    EXPECT_EQ(count.unfinished_bytes(), 4u) << step;
  }
  for (std::size_t cut = 0; cut < first_end; ++cut) {
    ValueEnd end;
    EXPECT_EQ(end.find(text.substr(0, cut)), std::nullopt) << cut;
    EXPECT_EQ(end.find(text.substr(cut)), first_end - cut) << cut;
  }
}

class GuessesTest : public ::testing::Test {
 protected:
  using enum Guesses::Verdict;
  Guesses::Verdict check(const std::string& user, const std::string& password) {
    return guesses_.check({"10.0.0.1", user, password}, credentials_, now_us_);
  }

  const ScramCredentials credentials_ = sasl::credentials_of("right");
  std::int64_t now_us_ = 0;
  Guesses guesses_;
};

TEST_F(GuessesTest, TenGuessesLockTheirUserForASecondAndNoOther) {
  for (int i = 0; i < 10; ++i) EXPECT_EQ(check("alice", std::to_string(i)), kWrong);
  EXPECT_EQ(check("alice", "right"), kNotChecked);
  EXPECT_EQ(check("bob", "right"), kRight);
  now_us_ += kSecondUs + 1;
  EXPECT_EQ(check("alice", "right"), kRight);
}

TEST_F(GuessesTest, AnAddressThatTriesManyUsersGetsOneGuessForEach) {
  for (int i = 0; i < 30; ++i) EXPECT_EQ(check(std::to_string(i), "guess"), kWrong);
  EXPECT_EQ(check("alice", "first"), kWrong);
  EXPECT_EQ(check("alice", "second"), kNotChecked);
  EXPECT_EQ(check("bob", "right"), kRight);
}

}  // namespace
}  // namespace kontiki::gateway
