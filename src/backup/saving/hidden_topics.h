// Brokers leave a topic out of their lists if the user may not describe it. This finds out whether a backup may miss
// such topics. It blocks the command's thread.
#pragma once

#include "backup/files/backup_folder.h"
#include "backup/files/shared.h"

namespace kontiki::backup {

// Adds a lack to the manifest of a whole cluster, which must have its topics and rules already.
Outcome<void> note_hidden_topics(Session& session, Manifest& manifest);

}  // namespace kontiki::backup
