#include "kafka_client/jobs/later_steps.h"

#include "model/job_batch_headers.h"

#include <gtest/gtest.h>

namespace kontiki::kafka_client {
namespace {

class LaterStepsTest : public testing::Test {
 protected:
  using Jobs = std::vector<std::int64_t>;
  struct Dead {
    std::int64_t job;
    std::string batch;
    // A job with this field has died of that batch.
    std::string after = {};
    std::string on_failure = {};
    std::string returned = {};
  };

  // A letter has the offset of its job.
  void note(const Dead& dead, bool is_chosen) {
    records::RecordView record{"dlq.q", 0, dead.job, 0, std::nullopt, "v", {}};
    record.headers.emplace_back(kBatchHeader, dead.batch);
    if (!dead.after.empty()) record.headers.emplace_back(kAfterHeader, dead.after);
    if (!dead.on_failure.empty()) record.headers.emplace_back(kOnFailureHeader, dead.on_failure);
    if (!dead.returned.empty()) record.headers.emplace_back(kReturnedHeader, dead.returned);
    kafka::DeadLetter letter;
    letter.topic = letter.group = "q";
    letter.offset = dead.job;
    letter.reason = dead.after.empty() ? "broken" : kReasonOfDeadFollower;
    ASSERT_TRUE(LaterSteps::concerns(record, letter));
    is_chosen ? steps_.note_chosen(record, letter) : steps_.note_open(record, letter, false);
  }
  Jobs taken_along(const Dead& chosen, const std::vector<Dead>& open) {
    steps_ = LaterSteps();
    note(chosen, true);
    EXPECT_EQ(steps_.first_letter().second, chosen.job);
    while (steps_.begin_further_pass())
      for (const Dead& dead : open) note(dead, false);
    const LaterSteps::Plan plan =
        steps_.plan({{"f/1", 10}, {"f/2", 12}, {"f/3", 13}, {"g/1", 20}, {"g/2", 21}});
    on_failure = plan.on_failure;
    Jobs jobs;
    for (const auto& letter : plan.letters) jobs.push_back(letter.second);
    return jobs;
  }

  std::vector<LaterSteps::OnFailure> on_failure;

 private:
  LaterSteps steps_;
};

TEST_F(LaterStepsTest, AMemberTakesOnlyItsOwnFlowAlongInAnyOrderOfTheLetters) {
  EXPECT_EQ(
      taken_along({10, "f/1"}, {{13, "f/3", "f/2", "undo"}, {21, "g/2", "g/1", "other"}, {12, "f/2", "f/1"}}),
      Jobs({12, 13}));
  EXPECT_EQ(on_failure, (std::vector<LaterSteps::OnFailure>{{"f/3", "undo"}}));
}

TEST_F(LaterStepsTest, TheLaterStepsStayWhileAnotherMemberIsDead) {
  EXPECT_EQ(taken_along({10, "f/1"}, {{11, "f/1"}, {12, "f/2", "f/1", "undo"}}), Jobs());
  EXPECT_TRUE(on_failure.empty());
}

TEST_F(LaterStepsTest, AFollowerTakesItsLaterStepsAlongOnlyIfItWillNotDieAgain) {
  EXPECT_EQ(taken_along({12, "f/2", "f/1"}, {{10, "f/1"}, {13, "f/3", "f/2", "undo"}}), Jobs());
  EXPECT_TRUE(on_failure.empty());
  EXPECT_EQ(taken_along({12, "f/2", "f/1"}, {{13, "f/3", "f/2", "undo"}}), Jobs({13}));
  EXPECT_EQ(on_failure.size(), 1U);
}

TEST_F(LaterStepsTest, AnEarlierRunOfTheNameNeitherStartsNorStopsTheFlow) {
  EXPECT_EQ(taken_along({1, "f/1"}, {{12, "f/2", "f/1"}}), Jobs());
  EXPECT_EQ(taken_along({10, "f/1"}, {{1, "f/1"}, {12, "f/2", "f/1"}}), Jobs({12}));
}

TEST_F(LaterStepsTest, TheBrokerIsAskedForAnEarlierRunsStepsOnlyWithTheirOwnMember) {
  const std::vector<Dead> open{{2, "f/2", "f/1"}, {12, "f/2", "f/1"}};
  EXPECT_EQ(taken_along({1, "f/1"}, open), Jobs({2}));
  EXPECT_EQ(taken_along({10, "f/1"}, open), Jobs({12}));
}

TEST_F(LaterStepsTest, AMemberThatFailsAgainAtOnceStillGetsItsOnFailure) {
  const std::string mark = JobBatchFields{.batch = "f/1"}.returned_mark(Offset(10));
  EXPECT_EQ(taken_along({10, "f/1", "", "undo"}, {{30, "f/1", "", "undo", mark}}), Jobs());
  EXPECT_EQ(on_failure.size(), 1U);
}

}  // namespace
}  // namespace kontiki::kafka_client
