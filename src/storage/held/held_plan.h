// The choice of the next step in cleaning a log's held segments: to measure one, or to copy some neighbours into one
// file. Functions of the log and of the filter's answers, without I/O.
#pragma once

#include "storage/held/held_types.h"
#include "storage/log.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace kontiki::storage {

// Retention takes the records below `expired_below` unless they are needed.
EntrySpan span_of(const Segment& segment, Offset expired_below);
// Returns the rule's retention as it would be if no record were needed.
Retention without_needs(const HoldRule& rule, bool is_nearly_full);
// Much of the segment may be of no use. Only a reading tells.
bool may_be_wasteful(const Segment& segment, const RecordFilter::Needed& needed);

struct HeldStep {
  std::size_t first = 0;  // in Held::segments
  std::size_t count = 1;
  bool copies = false;           // otherwise it only measures
  std::uint64_t copy_bytes = 0;  // at most
  // The step is only for overdue records.
  bool erases = false;
};

struct HeldOutlook {
  std::vector<RecordFilter::Needed> needed;  // of the first held segments; the others are left alone
  Offset expired_below{0};
  std::uint64_t segment_bytes = 0;  // of a joined file, at most
  std::int64_t steady_ms = 0;
  // A little waste may stay for so long, since workers often finish the rest of a segment soon.
  std::int64_t patience_ms = 0;
  bool wants_aborted_gone = false;
  // These segments of `needed` begin with a record that would be overdue if the state did not need it.
  std::vector<std::size_t> overdue = {};
  // Such a segment is rewritten at most once in this time.
  std::int64_t overdue_after_ms = 0;
  // It is set if the log is compacted.
  std::optional<std::int64_t> deletions_stay_ms = {};
  std::int64_t wall_ms = 0;
  // The records from the first offset to the second have expired here, but the other replicas have yet to agree.
  Offset unagreed_from{0};
  Offset unagreed_to{0};
};

// Notes in the log's measures since when a segment waits.
std::optional<HeldStep> plan_held_step(Log& log, const HeldOutlook& outlook);

}  // namespace kontiki::storage
