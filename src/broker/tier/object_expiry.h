// ObjectExpiry: decides which objects retention.ms and retention.bytes take from a tiered partition. A value of its leader.
#pragma once

#include "multiraft/state_machine.h"
#include "partition/tier.h"

#include <cstdint>
#include <optional>

namespace kontiki::broker {

class ObjectExpiry {
 public:
  // Records expire by their time only after they have stood in the log for `rest_ms`. So a consumer that keeps up also gets
  // records that are old when they come.
  void let_rest(Offset high_watermark, std::int64_t steady_ms, std::int64_t rest_ms);
  // The end of the last object that may go, or 0. The size counts only the objects.
  Offset expired_below(const partition::Tier& tier, const storage::Retention& retention,
                       std::int64_t wall_ms) const;

 private:
  Offset rested_{0};
  Offset resting_{0};
  std::optional<std::int64_t> resting_since_ms_;
};

}  // namespace kontiki::broker
