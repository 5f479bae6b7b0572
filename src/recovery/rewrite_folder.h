// Carries a plan out in one data folder. All files change in one swap, and the old ones stay in the folder.
#pragma once

#include "recovery/folder.h"
#include "recovery/plan.h"

#include <string>

namespace kontiki::recovery {

// The staging folder of the swap, and the place of all that the plan sets aside.
std::string staging_in(const std::string& dir);
std::string aside_in(const std::string& dir, const Uuid& plan_id);

Outcome<void> rewrite_folder(const Folder& folder, const Plan& plan);

}  // namespace kontiki::recovery
