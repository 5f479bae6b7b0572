// The flags of `kontiki consume`.
#pragma once

#include "commands/workers/work_options.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace kontiki::commands {

// Where reading begins, in each partition.
struct StartAt {
  enum class Kind : std::uint8_t { kBeginning, kEnd, kOffset, kTail, kTimestamp };
  Kind kind = Kind::kBeginning;
  std::int64_t value = 0;  // the offset, the number of last messages, or ms since the epoch
  friend bool operator==(const StartAt&, const StartAt&) = default;
};

struct ConsumeOptions {
  std::string brokers;
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
  StartAt from;
  bool is_from_given = false;
  std::optional<std::int64_t> until_ms;  // only older messages
  std::string share_group;               // empty: none
  WorkOptions work;                      // --decode, --exec and the flags that need it
  std::string group;                     // empty: none
  std::uint64_t count = 0;               // stop after so many; 0: no such end
  bool exit_at_end = false;
  std::string format = "%s\\n";
  bool json = false;
  bool allows_pipe = false;  // with a share group
};

}  // namespace kontiki::commands
