// Partition: the start that all replicas share. Trims, a mirror's source and retention move it.
#include "partition/partition.h"

#include <algorithm>
#include <set>

namespace kontiki::partition {

Offset Partition::to_be_moved_from() const {
  Offset first = moves().needed_from();
  for (const auto& [group, window] : share_groups().windows())
    for (const std::set<Offset>* ranges : {&window.archiving(), &window.results()})
      if (!ranges->empty()) first = std::min(first, *ranges->begin());
  return first;
}

Offset Partition::unfinished_from() const {
  Offset first = share::kOffsetMax;
  for (const auto& [group, window] : share_groups().windows()) first = std::min(first, window.start());
  return first;
}

void Partition::move_start(Offset offset) {
  log_start_ = std::max(log_start_, std::min(offset, high_watermark_));
  epochs_.cut(log_start_);
  if (Rare* rare = rare_.find()) rare->tier.delete_below(log_start_);
  if (Moves* moves = moves_.find()) moves->delete_below(log_start_);
  drop_steps(Offset(0), log_start_ - 1);
  forget_fates(log_start_, limits::kFatesBytesKept);
}

// A job may have died, or a group may have gone back, since the replicas were asked.
void Partition::expire(const ExpireRecords& command) {
  const Offset offset = std::min(command.offset, to_be_moved_from());
  const Offset trimmed = trimmed_below();
  move_start(command.keeps_unfinished ? std::min(offset, unfinished_from()) : offset);
  if (unfinished_from() < log_start_) rare_.edit().expired = {trimmed, log_start_};
}

void Partition::delete_below(Offset offset) {
  move_start(offset);
  // A copy follows the retention of its source this way, and ids outlast that.
  if (Uniqueness* unique = uniqueness_.find(); unique != nullptr && log_start_ > copy().source_start())
    unique->delete_below(log_start_);
}

}  // namespace kontiki::partition
