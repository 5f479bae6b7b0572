// A worker starts a prefetched job within 100 ms of sending the take that brought it, or else gives it back. So no such job
// starts after a pause, a purge or a cancellation that answers 100 ms after its commit.
#pragma once

#include "kafka_client/client.h"

#include <cstdint>

namespace kontiki::kafka_client {

inline constexpr std::int64_t kHeldJobUsMax = 100 * kMillisecondUs;

// Comes after the commit.
inline Task<> outwait_held_jobs(Client& client) {
  co_await client.loop().pause(kHeldJobUsMax);
}

}  // namespace kontiki::kafka_client
