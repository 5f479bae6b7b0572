// The entries by which a partition skips numbers in a new era. `kontiki recover` writes them into the files, and a leader
// with an old copy proposes them. Pure functions. See docs/design/eras.md.
#pragma once

#include "partition/command.h"

#include <array>
#include <cstdint>
#include <vector>

namespace kontiki::partition {

class Partition;

inline constexpr std::int64_t kBatchOffsetsMax = INT32_MAX;

struct GapBatch {
  Slice bytes;
  std::uint32_t offsets = 0;
};
// Batches without records that cover the gap.
std::vector<GapBatch> gap_batches(OffsetGap gap, Term term);

// A target drops a moved batch whose number it has seen, and the log may have lost the plans with those numbers.
std::array<Command, 2> skip_move_numbers(const Partition& state, LogId log_id, Term term, Offset log_end);

// Whether the last applied offset belongs to the era of `term`. False if that is not known.
bool has_offsets_of_era(const Partition& state, Term term);

}  // namespace kontiki::partition
