// The step of take_in() that finds the steps with which redriven jobs continue. Pure. See docs/design/steps.md.
#pragma once

#include "broker/intake/checks.h"

#include <vector>

namespace kontiki::broker::intake {

// The result has a command for each stored job of a moved batch that brings steps. They are proposed ahead of the batch.
std::vector<partition::SaveSteps> redriven_steps(const OpenBatch& batch, const Arrival& arrival,
                                                 const Facts& facts);

}  // namespace kontiki::broker::intake
