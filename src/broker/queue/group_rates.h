// GroupRates: the token buckets of the share groups of one queue. See docs/design/queues.md.
//
// Owned by the partition's JobIndexes, for as long as this broker leads. Used only on the partition's shard.
#pragma once

#include "model/job_limits.h"
#include "share/groups.h"
#include "share/index/job_index.h"
#include "share/index/rate_limit.h"
#include "share/spent_keys.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

namespace kontiki::broker {

class GroupRates {
 public:
  struct Rates {  // null: no such limit
    std::shared_ptr<share::RateLimit> queue = {};
    std::shared_ptr<share::RateLimit> keys = {};
    std::optional<std::int64_t> emptied_ms = {};  // steady; the queue's last token was taken
  };

  // `led_since_ms` is steady. None: no earlier leader has handed out a job.
  explicit GroupRates(std::optional<std::int64_t> led_since_ms) : led_since_ms_(led_since_ms) {}

  // Follows a change of the limits. Null if they have no rate.
  Rates* of(const std::string& group, const JobLimits& limits, const share::Window& window,
            const share::SpentKeys& spent_keys, const share::Now& now);
  void applied(Index entry, std::int64_t now_ms);
  bool is_empty() const { return rates_.empty(); }
  void forget_ended(const share::Groups& groups);

 private:
  const std::optional<std::int64_t> led_since_ms_;
  std::map<std::string, Rates, std::less<>> rates_;  // by group; bounded by the windows
};

}  // namespace kontiki::broker
