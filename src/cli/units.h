// Durations and sizes as people write them in flags and settings: "7d", "1h30m", "1GiB".
// Every error is the end of a sentence that begins with the name of the flag or setting.
#pragma once

#include "base/result.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace kontiki::cli {

// Returns milliseconds. The units are ms, s, m (or min), h, d and w, in lower case; "1h30m" and "1.5h" are the same.
// A whole number without a unit counts `bare_unit_ms` each. A negative one is returned unchanged, because -1 often means
// "no limit": the caller checks the range.
Result<std::int64_t, std::string> parse_duration_ms(std::string_view text, std::int64_t bare_unit_ms = 1);

// Returns bytes. KiB, MiB, GiB and TiB are powers of 1024, and so are Ki and K. KB, MB, GB and TB are powers of 1000.
// Case does not matter. A number without a unit is treated as for durations.
Result<std::int64_t, std::string> parse_size_bytes(std::string_view text, std::int64_t bare_unit_bytes = 1);

// An exact text that parse_duration_ms() reads: "7d", "1h30m", "250ms". `ms` is not negative.
std::string duration_text(std::int64_t ms);
// A rounded text for tables: "512 B", "1.5 GiB".
std::string size_text(std::int64_t bytes);

}  // namespace kontiki::cli
