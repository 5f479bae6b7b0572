// The last resort, behind `kontiki recover`: a cluster goes on from the folders of stopped brokers, although logs have
// lost their majority or their only sound copy. See docs/design/repair.md.
//
// Blocking. The caller keeps brokers out of the folders.
#pragma once

#include "env/disk.h"
#include "recovery/plan.h"
#include "recovery/problem.h"
#include "recovery/report.h"

#include <string>
#include <vector>

namespace kontiki::recovery {

struct Recovery {
  Case the_case;
  Plan plan;
  bool is_resumed = false;  // an earlier run was interrupted, and its case counts
  bool is_done = false;     // an earlier run has carried this case out in these folders
  bool could_borrow =
      false;  // a copy that is known only by its report may have entries that a keeper has lost
};

// These two change nothing. `given` has the options, and the reports of other survivors.
Outcome<std::vector<Report>> report(env::Disk& disk, const std::vector<std::string>& folders);
Outcome<Recovery> prepare(env::Disk& disk, const std::vector<std::string>& folders, Case given);

// Requires that the plan is not empty. A lack of room and a failed write are fatal. Before the decision they leave the
// folders as they were. After it a further run completes the work.
Outcome<void> carry_out(env::Disk& disk, const std::vector<std::string>& folders, const Recovery& recovery);

}  // namespace kontiki::recovery
