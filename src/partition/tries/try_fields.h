// TryFields: a try inside a snapshot. A format for base/fields.h, which only codecs include.
#pragma once

#include "model/job_history.h"
#include "share/fields.h"

namespace kontiki::partition {

// A longer name of a worker loses its end.
inline constexpr std::size_t kTryWorkerBytesMax = 64;

struct TryFields {
  void fields(auto& io, Is<JobTry> auto& self) const {
    io(self.attempt, self.outcome, self.started_ms, self.ended_ms, self.worker, self.error);
    io.require(self.outcome <= TryOutcome::kCancelled && self.worker.size() <= kTryWorkerBytesMax);
    io.require(self.started_ms >= -1 && self.started_ms <= share::kTimeMaxMs);
  }
};

}  // namespace kontiki::partition
