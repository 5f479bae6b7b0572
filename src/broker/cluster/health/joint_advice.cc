#include "broker/cluster/health/joint_advice.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace kontiki::broker {
namespace {

bool is_finding_of(const ReportedFinding& finding, FindingKind kind) {
  return finding.kind == name_of(kind);
}

// A recovery stops brokers. Returns the advice that takes its place while another finding forbids that, or nothing.
std::string step_before_recovery(const std::vector<ReportedFinding>& findings,
                                 const std::set<NodeId>& abandoned) {
  std::string step;
  for (const ReportedFinding& finding : findings) {
    // The majority may serve elsewhere.
    if (is_finding_of(finding, FindingKind::kNoMajority))
      return "Bring a majority of the brokers together first, and then check the health again.";
    if (is_finding_of(finding, FindingKind::kDamagedCopy) && finding.partition.topic.empty())
      step = fmt::format(
          "Wait until broker {} has repaired its write-ahead log, and then check the health again.",
          finding.broker.value);
    if (step.empty() && is_finding_of(finding, FindingKind::kBrokerDown) &&
        !abandoned.contains(finding.broker))
      step =
          "Start the stopped brokers first, and then check the health again. If they are lost for good, see "
          "`kontiki recover --help`.";
  }
  return step;
}

// Another fault may keep replicas from catching up by themselves.
void advise_by_cause(ReportedFinding& behind, const std::vector<ReportedFinding>& findings,
                     const std::set<NodeId>& abandoned) {
  const auto has = [&](FindingKind kind) {
    return std::ranges::any_of(findings, [&](const ReportedFinding& other) {
      return other.broker == behind.broker && is_finding_of(other, kind);
    });
  };
  if (has(FindingKind::kDiskFull) || has(FindingKind::kDiskHangs))
    behind.advice = "The replicas catch up once that broker's disk takes messages again.";
  else if (has(FindingKind::kDamagedCopy))
    behind.advice = "Follow the advice for that broker's damaged copies. Its other replicas catch up.";
  else if (!abandoned.empty())
    behind.advice = "A refilled replica counts once all abandoned brokers of its partition are replaced.";
}

}  // namespace

void reconcile_advice(std::vector<ReportedFinding>& findings, const std::set<NodeId>& abandoned) {
  const std::string first_step = step_before_recovery(findings, abandoned);
  for (ReportedFinding& finding : findings) {
    if (!first_step.empty() && finding.traits.advises_a_stop) finding.advice = first_step;
    if (is_finding_of(finding, FindingKind::kStuckHealing) && abandoned.contains(finding.broker))
      finding.advice = "Start a broker with an empty folder and enough room. Healing then goes on by itself.";
    if (is_finding_of(finding, FindingKind::kReplicaBehind)) advise_by_cause(finding, findings, abandoned);
  }
}

}  // namespace kontiki::broker
