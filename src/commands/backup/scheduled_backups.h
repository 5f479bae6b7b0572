// The backups that brokers make with --backup-to (docs/design/backup.md). They block a thread of their own.
#pragma once

#include "bucket/backup_schedule.h"

namespace kontiki::commands {

// A bucket::RunBackups.
[[noreturn]] void run_scheduled_backups(const bucket::BackupSchedule& schedule,
                                        const bucket::BackupHost& host);

}  // namespace kontiki::commands
