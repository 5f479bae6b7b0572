#include "posix/disk/removal_pacer.h"

#include <algorithm>

namespace kontiki::posix {

void RemovalPacer::queued(std::int64_t now_us) {
  const std::lock_guard lock(mutex_);
  queued_us_.push_back(now_us);
}

void RemovalPacer::begun() {
  const std::lock_guard lock(mutex_);
  queued_us_.pop_front();
}

std::int64_t RemovalPacer::rest_us(std::int64_t begun_us, std::int64_t ended_us) const {
  const std::lock_guard lock(mutex_);
  const std::int64_t waited_us = queued_us_.empty() ? 0 : ended_us - queued_us_.front();
  return std::max<std::int64_t>(kRestPerWork - waited_us / kFasterEachUs, 0) * (ended_us - begun_us);
}

}  // namespace kontiki::posix
