// Copies the source's access rules and quotas once, and names the users that need passwords. It removes and replaces nothing.
#pragma once

#include "mirror/checklist.h"
#include "mirror/work.h"

namespace kontiki::mirror {

// A rule or a quota that is not copied blocks.
Task<Checklist> copy_access(Work& work, bool is_dry_run);

}  // namespace kontiki::mirror
