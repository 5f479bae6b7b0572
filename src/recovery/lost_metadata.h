// A stand-in for metadata of which a folder has nothing left. It has the brokers of the folder's roster, and no topic. A plan
// takes it only if no survivor has real metadata. Blocking.
#pragma once

#include "metadata/cluster.h"
#include "recovery/folder.h"

namespace kontiki::recovery {

// It has no broker if the folder does not tell who they are.
metadata::Cluster stand_in_metadata(const Folder& folder);

}  // namespace kontiki::recovery
