// The clocks of the client commands, and the times of cli/ under names of this module.
#pragma once

#include "cli/times.h"
#include "toolkit/shared.h"

#include <chrono>

namespace kontiki::toolkit {

using SteadyClock = std::chrono::steady_clock;

using cli::kTimeForms;
using cli::parse_time;
using cli::take_time;
using cli::time_text;
using cli::wall_clock_ms;

}  // namespace kontiki::toolkit
