// The spare try: a last try that is lost with its worker does not count, unless the try before was lost too. Another job
// may have crashed that worker. Pure. See docs/design/libraries.md.
#pragma once

#include "share/change.h"
#include "share/job_notes.h"
#include "share/settings.h"
#include "share/window.h"

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

namespace kontiki::share {

// A lost try is stored as an error that ends with these words. Released brokers and libraries read them, so they must stay.
inline constexpr std::string_view kLostTryEnd = "without a verdict";

// Returns the suspects among `acquired`: jobs in a last try whose previous try may have been lost. Their offsets rise as
// in `acquired`. None: no job is in a last try that follows another one.
std::optional<std::vector<std::int64_t>> suspects_among(const std::vector<Part>& acquired,
                                                        const JobNotes& notes, std::int32_t tries);

// `parts` end locks of the window, and come from expire(). In the result, each job with a spare try waits for its last try
// again. The caller must note the lost tries, or the same job is spared for ever.
std::vector<Part> with_spare_tries(const std::vector<Part>& parts, const Window& window,
                                   const JobNotes& notes, const Settings& settings);

}  // namespace kontiki::share
