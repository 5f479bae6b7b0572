// The version of this build, as `kontiki version` and the logs say it. docs/run/upgrading.md says how it counts.
// `make format` copies it into the chart, the compose file and the manual (tools/version.py).
#pragma once

namespace kontiki::cli {

inline constexpr const char* kVersion = "0.8.0";

}  // namespace kontiki::cli
