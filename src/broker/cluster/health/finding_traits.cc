#include "broker/cluster/health/finding_traits.h"

#include "metadata/levels.h"

#include <ranges>
#include <string>

namespace kontiki::broker {
namespace {

FindingTraits traits_at_level_12(const ReportedFinding& finding) {
  static_assert(metadata::kLevelMin < metadata::kLevelOfFindingTraits,
                "every broker tells its traits now: delete this");
  const std::string& advice = finding.advice;
  return {
      .has_lost_vote = advice.starts_with("Kontiki refills it") || finding.text.starts_with("its only copy"),
      .advises_a_stop = advice.contains("`kontiki recover --data") || advice.contains("Stop broker "),
      .stops_partition = advice.starts_with("The partition stops there")};
}

}  // namespace

std::vector<FindingTraits> traits_to_tell(std::span<const ReportedFinding> findings, std::uint32_t level) {
  if (level < metadata::kLevelOfFindingTraits) return {};
  return findings | std::views::transform(&ReportedFinding::traits) | std::ranges::to<std::vector>();
}

void take_told_traits(std::span<ReportedFinding> findings, std::span<const FindingTraits> told) {
  for (std::size_t i = 0; i < findings.size(); ++i)
    findings[i].traits = i < told.size() ? told[i] : traits_at_level_12(findings[i]);
}

}  // namespace kontiki::broker
