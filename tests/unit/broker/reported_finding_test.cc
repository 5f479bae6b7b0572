#include "broker/cluster/health/reported_finding.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

namespace kontiki::broker {
namespace {

TEST(ListOfFindings, NamesEveryGoneBrokerAndCountsOtherKinds) {
  std::vector<ReportedFinding> gone, down;
  for (std::int32_t id = 0; id < 30; ++id) {
    add_finding(gone, reported(FindingKind::kBrokerGone, NodeId(id), "gone", ""));
    add_finding(down, reported(FindingKind::kBrokerDown, NodeId(id), "down", ""));
  }
  EXPECT_EQ(gone.size(), 30U);
  ASSERT_EQ(down.size(), kFindingsOfKindMax);
  EXPECT_EQ(down.back().more, 30 - kFindingsOfKindMax);
}

}  // namespace
}  // namespace kontiki::broker
