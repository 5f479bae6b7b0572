// Makes the plan. A pure function of the survivors' reports, so each survivor works out the same one.
#pragma once

#include "recovery/plan.h"

namespace kontiki::recovery {

Outcome<Plan> make_plan(const Case& the_case);

}  // namespace kontiki::recovery
