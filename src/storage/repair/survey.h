// Survey: reads a part of a segment entry by entry, and writes down its gaps (segment_damage.h). It goes in steps.
// Owned by the SegmentRepair, which drops it when the segment changes.
#pragma once

#include "storage/log.h"
#include "storage/segments/segment_damage.h"
#include "storage/segments/segments.h"

#include <cstdint>
#include <vector>

namespace kontiki::storage {

class Survey {
 public:
  Survey(Suspicion suspicion, const Segment& segment);

  enum class Progress : std::uint8_t { kGoesOn, kHasGaps, kDone };
  // Call record() after each result but kGoesOn. An error is never damage; the call may be repeated after it.
  Result<Progress, Error> step(Segments& segments, const Log& log, const Segment& segment,
                               const Segments::How& how);
  // Replaces what the segment says about the entries since the last call. False if that changes nothing.
  bool record(Segment& segment);
  const Suspicion& suspicion() const { return suspicion_; }

 private:
  Result<void, Error> begin(Segments& segments, const Log& log, const Segments::How& how);
  Result<void, Error> step_over(Segments& segments, const Log& log, const Segment& segment,
                                const Segments::How& how, bool is_certain);

  Suspicion suspicion_;
  const Segment at_begin_;  // its index may grow meanwhile

  std::vector<IndexEntry> blocks_;
  Segments::Place place_{};  // index 0: not begun
  Offset offset_{0};         // of the entry at place_
  std::uint64_t bytes_beyond_ = 0;
  Index unrecorded_;  // the first entry since record()
  std::vector<Gap> gaps_;
  std::vector<Entry> corrected_;
};

}  // namespace kontiki::storage
