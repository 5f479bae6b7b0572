// `kontiki restore --merge`: adds the unfinished jobs and open letters of a backup that a queue lacks, while the queue serves.
// It blocks the command's thread. See docs/design/backup.md.
#pragma once

#include "backup/restoring/restore_plan.h"

namespace kontiki::backup {

// Requires that `options` chooses one topic of the manifest. It prints the result.
Outcome<void> merge_queue(Io& io, Session& session, const RestoreOptions& options, const BackupReader& reader,
                          Manifest manifest);

}  // namespace kontiki::backup
