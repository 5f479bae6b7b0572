// StepWaker: makes the jobs ready whose waits have ended before their time. It finds them in the applied state, so a new
// leader misses none. See docs/design/steps.md.
//
// A part of the ShareHost.
#pragma once

#include "broker/queue/sharing/locks.h"
#include "broker/queue/sharing/parking.h"
#include "broker/queue/sharing/share_part.h"

#include <span>

namespace kontiki::broker {

class StepWaker : SharePart {
 public:
  StepWaker(const SharePart& base, Locks& locks, Parking& parking);

  // The log has changed.
  void changed();
  // The end of the job's wait was proposed just now. Unless the job is parked, its waking shares that commit.
  void wake_at_once(Offset job);

 private:
  void wake_due();
  // It leaves out the jobs that are not backing off in memory. Returns false if the window has no room.
  bool wake(std::span<const Offset> rising);

  Locks& locks_;
  Parking& parking_;
  bool awaits_rows_ = false;
  Timer timer_;
};

}  // namespace kontiki::broker
