// RemovalPacer: the rests of the thread that gives back the space of files. Partitions often reach their retention in
// the same seconds, so many removals may wait although the thread has time enough for them. The rests therefore
// shrink only when a removal has waited for long. Owned by SlowRemoval; may be called from any thread. Times are
// microseconds of a clock that never goes back.
#pragma once

#include <cstdint>
#include <deque>
#include <mutex>

namespace kontiki::posix {

class RemovalPacer {
 public:
  static constexpr std::int64_t kRestPerWork = 3;  // at first
  static constexpr std::int64_t kFasterEachUs = 5'000'000;

  void queued(std::int64_t now_us);
  void begun();  // the removal that has waited longest
  // The rest after a step of work that has begun and ended then.
  std::int64_t rest_us(std::int64_t begun_us, std::int64_t ended_us) const;

 private:
  mutable std::mutex mutex_;
  std::deque<std::int64_t> queued_us_;  // of the removals that have not begun; guarded by mutex_
};

}  // namespace kontiki::posix
