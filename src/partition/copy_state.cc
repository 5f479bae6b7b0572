// CopyState, and what its commands do to a Partition.
#include "partition/copy_state.h"

#include "partition/partition.h"

#include <algorithm>

namespace kontiki::partition {
namespace {

constexpr std::uint8_t kPromotedWithCut = 2;  // in place of the flag; the cut follows

}  // namespace

void CopyState::apply(const FollowSource& follow, Offset end) {
  if (is_promoted_) return;
  announced_.start = std::max(announced_.start, follow.start);
  if (follow.epoch == announced_.epoch) return;
  earlier_epoch_ = source_epoch(end);
  announced_.epoch = follow.epoch;
  epoch_from_ = end;
}

// A start that the copy has not reached must not delete what producers write later.
void CopyState::promote(Offset cut) {
  *this = CopyState();
  is_promoted_ = true;
  cut_ = cut;
}

void CopyState::write(ByteWriter& out) const {
  out.fixed(announced_.start.value);
  out.fixed(announced_.epoch);
  out.fixed(epoch_from_.value);
  out.fixed(earlier_epoch_);
  out.fixed(cut_ == kNoOffset ? static_cast<std::uint8_t>(is_promoted_) : kPromotedWithCut);
  if (cut_ != kNoOffset) out.fixed(cut_.value);
}

bool CopyState::read(ByteReader& in) {
  announced_.start = Offset(in.fixed<std::int64_t>());
  announced_.epoch = in.fixed<std::int32_t>();
  epoch_from_ = Offset(in.fixed<std::int64_t>());
  earlier_epoch_ = in.fixed<std::int32_t>();
  const auto promoted = in.fixed<std::uint8_t>();
  if (promoted != 0 && !is_empty()) return false;
  is_promoted_ = promoted != 0;
  if (promoted == kPromotedWithCut) {
    cut_ = Offset(in.fixed<std::int64_t>());
    if (cut_ < Offset(0)) return false;
  }
  return in.ok() && promoted <= kPromotedWithCut && announced_.start >= Offset(0) && epoch_from_ >= Offset(0);
}

void Partition::follow_source_start() {
  if (std::min(copy().source_start(), high_watermark_) > log_start_) delete_below(copy().source_start());
}

// The mover schedules the records from scheduled_end() on by itself, and would find some of them twice.
void Partition::apply_promotion(const PromoteCopy& command) {
  if (copy().is_promoted()) return;
  rare_.edit().copy.promote(command.notes_cut ? high_watermark_ : kNoOffset);
  CancelRecords unscheduled;
  for (const WaitingRecord& record : moves_->waiting().all())
    if (record.offset >= moves_->scheduled_end()) unscheduled.records.push_back(record);
  if (!unscheduled.records.empty()) moves_.edit().apply(unscheduled);
}

}  // namespace kontiki::partition
