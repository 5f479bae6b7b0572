// A stand-in for metadata of which a folder has nothing left. It has the brokers of the folder's roster, and no topic. A plan
// takes it only if no survivor has real metadata. Blocking.
#pragma once

#include "recovery/folder.h"

namespace kontiki::recovery {

// Changes the folder's report only if it has partitions and no metadata.
void add_stand_in_metadata(const Folder& folder, Report& report);

}  // namespace kontiki::recovery
