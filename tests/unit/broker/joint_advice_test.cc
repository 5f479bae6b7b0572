// The advice of one finding never contradicts that of another.
#include "broker/cluster/health/joint_advice.h"

#include <gmock/gmock.h>

namespace kontiki::broker {
namespace {

// The advice about broker 2, beside another finding about the same broker.
std::string advice_beside(FindingKind other, FindingKind kind, const std::string& advice,
                          const std::set<NodeId>& abandoned = {}) {
  std::vector findings{reported(kind, NodeId(2), "", advice), reported(other, NodeId(2), "", "")};
  findings.front().traits.advises_a_stop = kind == FindingKind::kLostOffsets;
  reconcile_advice(findings, abandoned);
  return findings.front().advice;
}

TEST(JointAdvice, NoBrokerIsToBeStoppedWhileAnotherFindingForbidsIt) {
  using enum FindingKind;
  const std::string stop = "Halt it.";
  EXPECT_THAT(advice_beside(kBrokerDown, kLostOffsets, stop), testing::StartsWith("Start the stopped"));
  EXPECT_THAT(advice_beside(kNoMajority, kLostOffsets, stop), testing::StartsWith("Bring a majority"));
  EXPECT_THAT(advice_beside(kDamagedCopy, kLostOffsets, stop), testing::StartsWith("Wait until broker 2"));
  EXPECT_EQ(advice_beside(kBrokerGone, kLostOffsets, stop), stop);
  EXPECT_EQ(advice_beside(kBrokerDown, kLostOffsets, stop, {NodeId(2)}), stop);
}

TEST(JointAdvice, HealingDoesNotAskForAnAbandonedBroker) {
  using enum FindingKind;
  EXPECT_EQ(advice_beside(kBrokerDown, kStuckHealing, "Start it."), "Start it.");
  EXPECT_THAT(advice_beside(kBrokerDown, kStuckHealing, "Start it.", {NodeId(2)}),
              testing::HasSubstr("empty folder"));
}

TEST(JointAdvice, ReplicasOnAFullDiskDoNotCatchUpByThemselves) {
  using enum FindingKind;
  EXPECT_EQ(advice_beside(kDiskLow, kReplicaBehind, "Wait."), "Wait.");
  EXPECT_THAT(advice_beside(kDiskFull, kReplicaBehind, "Wait."), testing::HasSubstr("disk"));
}

TEST(JointAdvice, RefilledReplicasWaitForTheAbandonedBrokers) {
  using enum FindingKind;
  EXPECT_THAT(advice_beside(kBrokerDown, kReplicaBehind, "Wait.", {NodeId(3)}),
              testing::HasSubstr("replaced"));
}

}  // namespace
}  // namespace kontiki::broker
