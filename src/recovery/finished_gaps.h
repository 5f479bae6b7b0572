// The empty batches of a recovery have no jobs and no letters, so share groups finish their offsets at once. Otherwise
// each of those offsets would count as unfinished until a reader came to it.
#pragma once

#include "metadata/cluster.h"
#include "recovery/partition_copy.h"
#include "share/change.h"

#include <vector>

namespace kontiki::recovery {

// The changes that must follow `tail`, the entries behind the copy's segments as they are written anew. In a topic of
// dead letters they also begin the group of the redrives.
Outcome<std::vector<share::Change>> finish_gaps(const PartitionCopy& copy, const std::vector<Entry>& tail,
                                                const metadata::Cluster& cluster);

}  // namespace kontiki::recovery
