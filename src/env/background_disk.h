// BackgroundDisk: a Disk whose reads, writes and removals off the shards can hang alone, while its flushes go on.
#pragma once

#include <cstdint>

namespace kontiki::env {

class BackgroundDisk {
 public:
  virtual ~BackgroundDisk() = default;
  // For how long one of them has made no progress. Any thread may ask, and never waits for the device.
  virtual std::int64_t stuck_us() const = 0;
};

}  // namespace kontiki::env
