// The held segments of a partition, below the start of its log. They have gaps anyway, so a damaged one is written
// anew without its lost entries.
#pragma once

#include "recovery/log_source.h"
#include "recovery/report.h"
#include "storage/file_swap.h"
#include "storage/held/held_list.h"

#include <string>
#include <vector>

namespace kontiki::recovery {

// The offsets are bounds: finished jobs between them had been cleaned away before.
Outcome<std::vector<Lost>> find_lost_held(const LogSource& source);
// Adds the files for `folder` to `swap`, and returns the new list.
Outcome<std::vector<storage::HeldFile>> mend_held(const LogSource& source, const std::string& folder,
                                                  storage::FileSwap& swap);

}  // namespace kontiki::recovery
