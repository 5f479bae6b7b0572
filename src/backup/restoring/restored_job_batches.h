// The steps of `kontiki restore` for the batches of queues. They block the command's thread.
#pragma once

#include "backup/restoring/restore_plan.h"

#include <cstdio>

namespace kontiki::backup {

// kRefused if a topic has batches, and the cluster would run their followers at once.
Outcome<void> check_batches_fit(const RestorePlan& plan);

// The results of a batch come by the offsets of its members. So a queue keeps its offsets if a move would change their order.
// Call it before RestoredOffsets::avoid_old_offsets(). It names a queue with too many holes for that on `err`.
Outcome<void> keep_order_of_members(std::FILE* err, RestorePlan& plan);

// Requires the gaps behind the records, because some members lie there. It names followers that get no batch on `err`.
Outcome<void> restore_batches(std::FILE* err, Session& session, const RestorePlan& plan);

}  // namespace kontiki::backup
