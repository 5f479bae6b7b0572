// The commands that tell a recovered partition of its loss. Counts then leave out the offsets without messages, and a queue
// forgets the ids of its lost jobs. Pure.
#pragma once

#include "partition/command.h"
#include "recovery/partition_copy.h"
#include "recovery/plan.h"

#include <vector>

namespace kontiki::recovery {

std::vector<partition::Command> loss_commands(const PartitionCopy& copy, const Forced& forced);

}  // namespace kontiki::recovery
