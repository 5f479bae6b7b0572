#include "commands/cluster/health.h"

#include <gtest/gtest.h>

namespace kontiki::commands {
namespace {

// Five brokers. The metadata is on 1, 2 and 3, and the one partition is on 3, 4 and 5.
Survey sound_survey() {
  Survey survey;
  for (int id = 1; id <= 5; ++id) survey.cluster.brokers.push_back({id, "host:1"});
  survey.cluster.topics = {{"t", {{0, 3, {3, 4, 5}, {3, 4, 5}}}}};
  survey.metadata = {0, 1, {1, 2, 3}, {1, 2, 3}};
  return survey;
}

TEST(Drain, AReplicaThatIsBehindMakesOnlyItsPeersNeeded) {
  Survey survey = sound_survey();
  EXPECT_EQ(judge_health(survey).code, ExitCode::kOk);
  survey.cluster.topics[0].partitions[0].in_sync = {3, 4};
  EXPECT_EQ(judge_health(survey).code, ExitCode::kDegraded);
  EXPECT_EQ(judge_drain(survey, 4).code, ExitCode::kDegraded);
  EXPECT_EQ(judge_drain(survey, 5).code, ExitCode::kOk);
  EXPECT_EQ(judge_drain(survey, 1).code, ExitCode::kOk);
}

TEST(Drain, TheMetadataNeedsAMajorityToo) {
  Survey survey = sound_survey();
  survey.down = {2};
  EXPECT_EQ(judge_drain(survey, 1).code, ExitCode::kDegraded);
  EXPECT_EQ(judge_drain(survey, 4).code, ExitCode::kOk);
  survey.metadata = {};
  EXPECT_EQ(judge_drain(survey, 4).code, ExitCode::kDegraded);
  EXPECT_EQ(judge_health(survey).code, ExitCode::kUnavailable);
}

TEST(Drain, HalfOfTheReplicasAreNoMajority) {
  Survey survey = sound_survey();
  survey.cluster.topics[0].partitions[0] = {0, 3, {2, 3, 4, 5}, {3, 4, 5}};
  EXPECT_EQ(judge_drain(survey, 4).code, ExitCode::kDegraded);
}

TEST(Drain, WaitsForAReassignment) {
  Survey survey = sound_survey();
  survey.moving.insert({"t", 0});
  EXPECT_EQ(judge_drain(survey, 4).code, ExitCode::kDegraded);
}

}  // namespace
}  // namespace kontiki::commands
