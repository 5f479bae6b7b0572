// The spare try: a last try that is lost with its worker does not count, unless the try before was lost too. Another job
// may have crashed that worker. Pure. See docs/design/libraries.md.
#pragma once

#include "share/change.h"
#include "share/job_notes.h"
#include "share/settings.h"
#include "share/window.h"

#include <string_view>
#include <vector>

namespace kontiki::share {

// The last error of a job whose try was lost ends with these words. The libraries read them, too.
inline constexpr std::string_view kLostTryEnd = "without a verdict";

// `parts` end locks of the window, and come from expire(). In the result, each job with a spare try waits for its last try
// again. The caller must note the lost tries, or the same job is spared for ever.
std::vector<Part> with_spare_tries(const std::vector<Part>& parts, const Window& window,
                                   const JobNotes& notes, const Settings& settings);

}  // namespace kontiki::share
