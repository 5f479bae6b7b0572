// The lost entries of a queue may have had steps or signals. These commands give each job that may be affected a lost
// step, so it becomes a dead letter and repeats nothing in silence. Pure. See docs/design/steps.md.
#pragma once

#include "partition/command.h"
#include "recovery/partition_copy.h"
#include "recovery/plan.h"

#include <vector>

namespace kontiki::recovery {

// They must follow the command that notes the gaps.
std::vector<partition::Command> mark_doubtful_steps(const PartitionCopy& copy, const Forced& forced);

}  // namespace kontiki::recovery
