// The broker's log on standard error, in the format that its reader needs.
#pragma once

#include "base/log.h"

#include <cstdint>

namespace kontiki::server {

enum class LogFormat : std::uint8_t { kAuto, kText, kJson, kJournal };

// Call it once, before other threads run.
void set_up_log(LogFormat format, LogLevel lowest);
void set_log_level(LogLevel lowest);  // from any thread

}  // namespace kontiki::server
