// All steps of one backup (docs/design/backup.md). They block the calling thread.
#pragma once

#include "backup/saving/topic_saver.h"

#include <cstddef>
#include <cstdint>

namespace kontiki::backup {

inline constexpr std::int64_t kBackupWaitMs = 30'000;

// Writes all files, and returns the number of schemas. The job's manifest then says what the backup lacks.
Outcome<std::size_t> save_cluster(BackupJob& job, bool with_records, bool is_only_named);

}  // namespace kontiki::backup
