// The part of `kontiki backup` that finds all groups, with their settings and offsets. It blocks the command's thread.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"

namespace kontiki::backup {

// Adds the groups that have settings, or offsets in the topics of the manifest. It waits for elections, and fails rather than
// leave out a group or a partition whose leader does not answer.
Outcome<void> save_groups(Session& session, Manifest& manifest, bool has_all_topics);

}  // namespace kontiki::backup
