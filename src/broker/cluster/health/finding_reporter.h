// FindingReporter: writes the findings of one shard to the log, and brings them to the StatusBoard. Owned by the
// ShardBroker, used on its shard.
#pragma once

#include "base/rate_limit.h"
#include "model/finding.h"

#include <map>

namespace kontiki::broker {

class ShardContext;

class FindingReporter {
 public:
  explicit FindingReporter(ShardContext& shard) : shard_(shard) {}

  void begin();

 private:
  void changed(const Finding& finding, bool is_raised);
  void publish();
  void tell_stall();

  ShardContext& shard_;
  std::map<FindingKind, RateLimit> lines_;
  bool will_publish_ = false;
  RateLimit publications_{100'000};
  bool tells_stall_ = false;
};

}  // namespace kontiki::broker
