// The one rule by which a share group finishes the records below the start of its log. A pure function.
#pragma once

#include "share/window.h"

#include <vector>

namespace kontiki::share {

// The parts that finish the offsets below `log_start`. They spare each record that waits for its dead letter or its
// result, because only its move may finish it. Empty if nothing else is unfinished there.
std::vector<Part> deleted_parts(const Window& window, Offset log_start);

}  // namespace kontiki::share
