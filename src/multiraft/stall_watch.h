// StallWatch: measures for how long a file operation or a shard of this broker has been stuck. A blocked shard can notice nothing, so
// shard 0 watches the others, and they watch shard 0. Shard::watch_stalls() carries the pulses, and acts on the result. See
// docs/design/health.md. One of the ShardParts.
#pragma once

#include "env/background_disk.h"

#include <cstddef>
#include <cstdint>
#include <map>

namespace kontiki::multiraft {

class StallWatch {
 public:
  static constexpr std::int64_t kNoticedUs = 5'000'000;  // a shorter stall counts for nothing
  static constexpr std::int64_t kHangsUs = 10'000'000;

  // The longest stalls.
  struct Pulse {
    std::int64_t flush_us = 0;
    std::int64_t blocked_us = 0;
  };

  void watch(std::size_t shard) { watched_[shard]; }
  // On one shard. Work that is stuck in the background then counts like a flush. `disk` may be null.
  void watch_disk(const env::BackgroundDisk* disk) { disk_ = disk; }
  void heard(std::size_t shard, Pulse pulse) { watched_[shard] = {.has_pulse = true, .pulse = pulse}; }
  bool has_pulse(std::size_t shard) const { return watched_.at(shard).has_pulse; }  // since the last look
  // Once in `period_us`. `flush_us`: the age of this shard's running flush.
  void look(std::int64_t now_us, std::int64_t period_us, std::int64_t flush_us);

  Pulse own() const { return {.flush_us = flush_us_}; }
  Pulse of_broker() const;
  std::int64_t stalled_us() const;  // 0 below kNoticedUs
  bool hangs() const { return stalled_us() >= kHangsUs; }
  bool is_blocked(std::size_t shard) const { return watched_.at(shard).silent_us >= kNoticedUs; }

 private:
  struct Watched {
    bool has_pulse = true;
    Pulse pulse = {};  // the last one
    std::int64_t silent_us = 0;
  };

  std::map<std::size_t, Watched> watched_;  // by shard
  const env::BackgroundDisk* disk_ = nullptr;
  std::int64_t looked_us_ = 0;
  std::int64_t flush_us_ = 0;
};

}  // namespace kontiki::multiraft
