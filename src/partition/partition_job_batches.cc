// Partition: what its batches get of the log.

#include "partition/partition.h"

#include <utility>

namespace kontiki::partition {

Partition::JobBatchState* Partition::find_batches() {
  Rare* rare = rare_.find();
  return rare == nullptr ? nullptr : rare->batches.find();
}

bool Partition::apply_to_batches(Command& command) {
  if (auto* join = std::get_if<JoinJobBatches>(&command)) {
    rare_.edit().batches.edit().applied.announce(std::move(*join));
  } else if (const auto* page = std::get_if<JobBatchPage>(&command)) {
    rare_.edit().batches.edit().applied.apply(*page, {share_groups_->find(page->group), gaps(), log_start_});
  } else if (const auto* forget = std::get_if<ForgetJobBatches>(&command)) {
    if (JobBatchState* known = find_batches()) known->applied.apply(*forget);
  } else {
    return false;
  }
  return true;
}

void Partition::follow_in_batches(const share::Change& change, bool has_ended_elsewhere) {
  JobBatchState* known = find_batches();
  if (known == nullptr) return;
  const bool is_ignored =
      change.kind == share::Change::Kind::kParts && share_groups_->find(change.group) == nullptr;
  if (!is_ignored) known->applied.follow(change, gaps(), has_ended_elsewhere || is_unpromoted_copy());
}

// A new leader may have replaced the announced records by others.
void Partition::follow_in_batches(const Entry& entry) {
  JobBatchState* known = find_batches();
  if (known == nullptr) return;
  if (entry.header.kind == EntryKind::kTermStart) known->applied.drop_announcement();
  if (entry.header.kind == EntryKind::kData) {
    const bool has_records = RecordBatchView::parse(entry.payload.bytes())->record_count() > 0;
    known->applied.take_records(entry.header.base_offset, entry.header.next_offset(), has_records);
    known->pending.forget_below(entry.header.next_offset());
  }
  if (known->applied.is_empty() && known->pending.rows() == 0) rare_.edit().batches.reset();
}

}  // namespace kontiki::partition
