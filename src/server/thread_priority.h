// Threads that work in the background leave the processor to the shards.
#pragma once

#include "base/log.h"

#include <string_view>
#include <sys/resource.h>
#include <unistd.h>
#include <utility>

namespace kontiki::server {

// It lowers the priority of the calling thread, once. The threads that it starts inherit that. `work` is a plural.
inline void yield_to_shards(std::string_view work) {
  constexpr int kNiceness = 10;
  thread_local bool has_yielded = false;
  if (std::exchange(has_yielded, true)) return;
  const auto thread = static_cast<id_t>(::gettid());
  if (::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + kNiceness) != 0)
    log(LogLevel::kWarning, "cannot lower the priority of {}, so they may slow clients down", work);
}

}  // namespace kontiki::server
