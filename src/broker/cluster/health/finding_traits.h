// How the traits of findings travel with a broker's status. Pure functions.
#pragma once

#include "broker/cluster/health/reported_finding.h"

#include <cstdint>
#include <span>
#include <vector>

namespace kontiki::broker {

// One for each finding. The list is empty below metadata::kLevelOfFindingTraits, since 0.7.0 would refuse the status.
std::vector<FindingTraits> traits_to_tell(std::span<const ReportedFinding> findings, std::uint32_t level);

// Gives another broker's findings the traits that it has told. Without those, it derives them from the words of 0.7.0.
void take_told_traits(std::span<ReportedFinding> findings, std::span<const FindingTraits> told);

}  // namespace kontiki::broker
