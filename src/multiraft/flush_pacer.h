// FlushPacer: spaces the flushes of a shard that has very many entries and too little of a core. Each flush costs
// messages to the peers and work in the kernel, so fewer of them leave more time for requests. A shard that waits for a
// core less than half of the time never pauses. See docs/design/paths.md. Owned by the ReadyLoop.
#pragma once

#include "env/clock.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace kontiki::multiraft {

class FlushPacer {
 public:
  static constexpr std::int64_t kPauseUsMax = 12'000;

  // A flush with fewer entries than `entries_min` is followed by no pause.
  FlushPacer(const env::Clock& clock, std::size_t entries_min) : clock_(clock), entries_min_(entries_min) {}

  void count_entries(std::size_t count) { entries_ += count; }
  // A flush begins. Returns the time before which the next one does not begin.
  std::int64_t pause_us();

 private:
  const env::Clock& clock_;
  const std::size_t entries_min_;
  std::size_t entries_ = 0;                // since the last flush began
  std::optional<std::int64_t> waited_us_;  // the clock's core_wait_us() at that flush, if it had many entries
};

}  // namespace kontiki::multiraft
