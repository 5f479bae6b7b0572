// Makes the RestorePlan from the backup, the bucket and the cluster. It blocks the command's thread.
#pragma once

#include "backup/restoring/restore_plan.h"

namespace kontiki::backup {

// Reads all files. Fails if one is damaged, or if a topic exists that no interrupted restore of this backup has created.
Outcome<RestorePlan> plan_restore(Io& io, Session& session, const RestoreOptions& options,
                                  const BackupReader& reader, Manifest manifest, BucketTopics* bucket);

}  // namespace kontiki::backup
