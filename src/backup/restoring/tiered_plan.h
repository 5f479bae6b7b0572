// The part of a RestorePlan about tiered topics, apart from reading objects. It blocks.
#pragma once

#include "backup/restoring/restore_plan.h"

namespace kontiki::backup {

// A step of the plan. It fails if the backup has left messages to a bucket that the restore does not read. A cluster that cannot
// tier gets the topics without these settings.
Outcome<void> plan_tiered_topics(Io& io, Session& session, const RestoreOptions& options, RestorePlan& plan);

}  // namespace kontiki::backup
