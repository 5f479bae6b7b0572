// BrokerTime: the clock of the HTTP thread, which starts before the broker. It is the machine's clock until follow(), and
// then the broker's. Owned by the Server; every thread may read it.
#pragma once

#include "env/clock.h"

#include <atomic>
#include <cstdint>

namespace kontiki::server {

class BrokerTime final : public env::Clock {
 public:
  explicit BrokerTime(const env::Clock& machine) : source_(&machine) {}
  // Both clocks have the same steady time. `broker` outlives all readers.
  void follow(const env::Clock& broker) { source_ = &broker; }

  std::int64_t monotonic_us() const override { return source_.load()->monotonic_us(); }
  std::int64_t wall_ms() const override { return source_.load()->wall_ms(); }
  std::int64_t core_wait_us() const override { return source_.load()->core_wait_us(); }

 private:
  std::atomic<const env::Clock*> source_;
};

}  // namespace kontiki::server
