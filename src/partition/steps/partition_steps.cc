// Partition: what its steps get of the log.

#include "partition/partition.h"

#include <algorithm>

namespace kontiki::partition {

StepTable* Partition::find_steps() {
  Rare* rare = rare_.find();
  return rare == nullptr ? nullptr : rare->steps.find();
}

// A change may have finished the job since the leader's decision.
void Partition::apply_steps(const SaveSteps& save, Index entry) {
  const share::Window* window = share_groups_->find(save.group);
  const bool is_finished = window != nullptr && window->part_from(save.job).state == share::State::kFinished;
  if (save.job >= log_start_ && !is_finished) rare_.edit().steps.edit().apply(save, entry);
}

void Partition::follow_in_steps(const share::Change& change) {
  if (StepTable* table = find_steps()) table->follow(change, share_groups_->find(change.group));
}

void Partition::drop_steps(Offset first, Offset last) {
  if (StepTable* table = find_steps()) table->drop(first, last);
}

// The next leader may have to write the letters of an open plan again, and a backup counts its jobs as unfinished.
void Partition::drop_steps_of_plan(std::uint64_t number) {
  if (steps().is_empty()) return;
  const auto plan = std::ranges::find(moves().plans(), number, &MovePlan::number);
  if (plan == moves().plans().end() || plan->group != steps().group()) return;
  for (const share::Part& part : plan->letters) drop_steps(part.first, part.last);
}

}  // namespace kontiki::partition
