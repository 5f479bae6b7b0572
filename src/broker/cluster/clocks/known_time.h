// The times that a data folder remembers, so that a clock that is wrong at the next start does no harm. Each is in a
// file of its own, which older programs leave alone: docs/format/age.md.
#pragma once

#include "env/disk.h"
#include "env/executor.h"

#include <cstdint>
#include <string>

namespace kontiki::broker {

inline constexpr const char* kSettledTimeName = "clock";  // base/settled_clock.h
inline constexpr const char* kDueTimeName = "due-clock";  // ClusterClock::due_ms()

// 0 if nothing is known.
std::int64_t read_known_time(env::Disk& disk, const std::string& dir, const char* name);
// In the background, one at a time. `done` on the executor, also if it cannot be written.
void write_known_time(env::Disk& disk, const std::string& dir, const char* name, std::int64_t known_ms,
                      env::Executor& executor, env::Task done);

}  // namespace kontiki::broker
