#include "partition/skips.h"

#include "model/era.h"
#include "model/record_batch.h"
#include "partition/partition.h"

#include <algorithm>

namespace kontiki::partition {

std::vector<GapBatch> gap_batches(OffsetGap gap, Term term) {
  std::vector<GapBatch> batches;
  while (gap.from < gap.to) {
    const auto offsets = static_cast<std::uint32_t>(std::min(gap.size(), kBatchOffsetsMax));
    batches.push_back({empty_batch(gap.from, offsets, leader_epoch_of(term)), offsets});
    gap.from = gap.from + std::int64_t{offsets};
  }
  return batches;
}

std::array<Command, 2> skip_move_numbers(const Partition& state, LogId log_id, Term term, Offset log_end) {
  MovePlan plan;
  plan.number = std::max(state.moves().last_number() + 1, era_of(term) << 32);
  plan.target = log_id;
  plan.due.push_back({.offset = log_end});
  return {plan, EndMove{plan.number}};
}

bool has_offsets_of_era(const Partition& state, Term term) {
  const std::int32_t epoch = state.leader_epoch_of_offset(state.high_watermark() - 1);
  const Term era_start(era_of(term) * kSkippedTerms);
  return epoch >= leader_epoch_of(era_start);
}

Offset end_of_gaps(const Partition& state) {
  return state.gaps().is_empty() ? Offset(0) : state.gaps().all().back().to;
}

Offset first_offset_not_copied(const Partition& state) {
  const Offset cut = state.copy().cut();
  for (const OffsetGap& gap : state.gaps().all())
    if (gap.from < cut && cut <= gap.to) return gap.from;
  return cut;
}

EpochEnd epoch_end_for_consumer(const Partition& state, Term term, std::int32_t asked) {
  const EpochEnd own = state.end_offset_for_epoch(asked);
  const Offset inherited = std::min(std::max(end_of_gaps(state), state.copy().cut()), state.high_watermark());
  // In a later era the gaps are this log's own, and the true end of an epoch tells a consumer of its loss.
  if (asked < 0 || era_of(term) > 0 || inherited == Offset(0)) return own;
  return {own.end_offset == kNoOffset ? leader_epoch_of(term) : own.leader_epoch,
          std::max(own.end_offset, inherited)};
}

}  // namespace kontiki::partition
