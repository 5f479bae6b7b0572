#include "broker/cluster/health/finding_traits.h"

#include "multiraft/loss_effects.h"

namespace kontiki::broker {

FindingTraits traits_from_wording(const ReportedFinding& finding) {
  const std::string& advice = finding.advice;
  return {.has_lost_vote = advice.starts_with(multiraft::kCopyAwaitsRefill) ||
                           finding.text.starts_with(multiraft::kOnlyCopy),
          .advises_a_stop = advice.contains("`kontiki recover --data") || advice.contains("Stop broker "),
          .stops_partition = advice.starts_with(multiraft::kLossStopsPartition)};
}

}  // namespace kontiki::broker
