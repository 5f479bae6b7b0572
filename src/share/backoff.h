// How long a record waits after a failed delivery. A pure function.
#pragma once

#include "share/settings.h"

#include <cstdint>

namespace kontiki::share {

// `deliveries`: so far, the failed one included. The wait doubles with each, up to the longest one. With
// `backoff_reaches_max` it grows by a larger factor where doubling would not reach that before the last delivery.
std::int32_t backoff_ms_after(std::int16_t deliveries, const Settings& settings);

}  // namespace kontiki::share
