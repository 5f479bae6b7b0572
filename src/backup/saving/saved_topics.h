// The list of topics in a backup. These functions block the command's thread.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"

#include <string>
#include <vector>

namespace kontiki::backup {

// Appends the topics that the manifest lacks, with their settings, and enters added partitions. `chosen` are those of
// --topic; none means all. It also makes the check below.
Outcome<void> update_saved_topics(Session& session, const std::vector<std::string>& chosen,
                                  Manifest& manifest);
// Fails if a topic of the manifest was deleted. Offsets mean nothing in one that was created again.
Outcome<void> check_same_topics(const ClusterInfo& cluster, const Manifest& manifest);

}  // namespace kontiki::backup
