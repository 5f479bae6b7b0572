#include "model/finding.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace kontiki {
namespace {

TEST(Findings, OnlyChangesAreTold) {
  Findings findings;
  std::vector<std::string> told;
  findings.on_change(
      [&](const Finding& one, bool is_raised) { told.push_back((is_raised ? "+" : "-") + one.text); });
  const Finding damaged{FindingKind::kDamagedCopy, NodeId(1), LogId(5), "a"};
  findings.raise(damaged);
  findings.raise(damaged);
  findings.replace(FindingKind::kStuckHealing, {{FindingKind::kStuckHealing, NodeId(2), {}, "b"}});
  findings.replace(FindingKind::kStuckHealing, {{FindingKind::kStuckHealing, NodeId(3), {}, "c"}});
  findings.clear_replica(NodeId(1), LogId(6));
  findings.clear_replica(NodeId(1), LogId(5));
  EXPECT_EQ(told, (std::vector<std::string>{"+a", "+b", "+c", "-b", "-a"}));
  EXPECT_EQ(findings.all().size(), 1U);
}

}  // namespace
}  // namespace kontiki
