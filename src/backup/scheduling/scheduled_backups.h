// The backups that brokers make with --backup-to (docs/design/backup.md). They block a thread of their own.
#pragma once

#include "backup/scheduling/backup_schedule.h"

namespace kontiki::backup {

[[noreturn]] void run_scheduled_backups(const BackupSchedule& schedule, const BackupHost& host);

}  // namespace kontiki::backup
