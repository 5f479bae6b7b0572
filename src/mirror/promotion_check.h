// The check that `mirror check` shows, and that a promotion must pass. It changes neither cluster.
#pragma once

#include "mirror/checklist.h"
#include "mirror/work.h"

#include <string>

namespace kontiki::mirror {

// `only` is an expression for topics; empty means all. It fails if a cluster does not answer.
Task<Checklist> check_promotion(Work& work, std::string only, bool watches_writers);

}  // namespace kontiki::mirror
