// FindingTraits: what the health check must know about a finding beyond its kind. A pure function.
#pragma once

#include "broker/cluster/health/reported_finding.h"

namespace kontiki::broker {

struct FindingTraits {
  // The broker's copy of the partition does not vote.
  bool has_lost_vote = false;
  // The advice has the operator stop a broker.
  bool advises_a_stop = false;
  // The partition stops at its lost offsets.
  bool stops_partition = false;
};

// A status report has no field for the traits, and released brokers tell them only by their words. This is the only
// function that reads those words, so the findings must keep them.
FindingTraits traits_from_wording(const ReportedFinding& finding);

}  // namespace kontiki::broker
