// The entries by which a partition skips numbers of a lost time. `kontiki recover` writes them into the files, and a leader
// proposes them in the other ways back. Pure functions. See docs/design/repair.md.
#pragma once

#include "partition/command.h"
#include "partition/leader_epochs.h"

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

// Behind the last noted gap; 0 without one. It lies above the high watermark while a skip is unfinished.
Offset end_of_gaps(const Partition& state);

// The first offset that a promoted copy lacks of its source. kNoOffset if the promotion has not noted it.
Offset first_offset_not_copied(const Partition& state);

// The answer to OffsetForLeaderEpoch. A consumer of a restored or promoted partition may name an epoch of the other cluster.
// It must keep its position: after an unknown epoch, it would follow auto.offset.reset, and skip messages.
EpochEnd epoch_end_for_consumer(const Partition& state, Term term, std::int32_t asked);

}  // namespace kontiki::partition
