// The choices that `kontiki queue work` and `kontiki consume --share` both offer. A value.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace kontiki::commands {

struct WorkOptions {
  std::string exec = {};            // empty: write the jobs
  std::int32_t jobs = 1;            // commands that run at once
  std::int64_t job_timeout_ms = 0;  // 0: none
  std::int64_t missing_command_wait_ms = 900'000;
  std::optional<std::int32_t> lock_ms = {};  // none: that of the queue or group
  std::uint64_t count = 0;                   // stop after so many deliveries; 0: no such end
  bool exit_at_end = false;
  std::string format = "%s\\n";
  bool json = false;
  bool decodes = false;        // by the schemas of the registry
  bool stores_result = false;  // the standard output of the command
};

}  // namespace kontiki::commands
