// The steps of `kontiki restore` that change the cluster. They block the command's thread.
#pragma once

#include "backup/restoring/restore_plan.h"

namespace kontiki::backup {

// It prints the result. After a failure, a new plan of the same backup continues the work.
Outcome<void> carry_out_restore(Io& io, Session& session, const RestoreOptions& options, RestorePlan& plan);

}  // namespace kontiki::backup
