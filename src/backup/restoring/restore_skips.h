// The gaps that a restore leaves before and behind the records of each partition. See docs/design/repair.md.
#pragma once

#include "backup/files/shared.h"
#include "backup/restoring/record_loader.h"
#include "backup/restoring/restore_plan.h"
#include "kafka_client/offsets.h"

namespace kontiki::backup {

// Raises each partition to its end, unless it has reached that. It blocks the command's thread.
Outcome<void> skip_offsets(Session& session, const kafka_client::Offsets& ends);

// After the loading. Clients may remember offsets that the old cluster has used since the backup.
Outcome<void> skip_lost_offsets(Session& session, RestorePlan& plan);

// Leaves the gap that the plan has before this saved record, if any. `present` counts the offsets that an earlier run has
// written from there on, and loses those of the gap.
Outcome<void> skip_hole(Session& session, const RestorePlan& plan, RecordLoader& loader,
                        const RecordView& record, std::int64_t& present);

}  // namespace kontiki::backup
