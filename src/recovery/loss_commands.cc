#include "recovery/loss_commands.h"

#include "recovery/doubtful_steps.h"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace kontiki::recovery {
namespace {

constexpr std::size_t kForgottenIdsPerCommand = 4096;

// Each with the distance by which it moves: a hole among uncommitted entries goes behind the skipped offsets with them.
std::vector<std::pair<OffsetGap, std::int64_t>> emptied_offsets(const Forced& forced) {
  std::vector<std::pair<OffsetGap, std::int64_t>> gaps;
  if (forced.copy)
    for (const Lost& lost : forced.copy->lost) {
      gaps.emplace_back(OffsetGap{lost.from, std::min(lost.to, forced.skipped_from)}, 0);
      gaps.emplace_back(OffsetGap{std::max(lost.from, forced.skipped_from), lost.to}, forced.skipped);
    }
  gaps.emplace_back(OffsetGap{forced.skipped_from, forced.skipped_from + forced.skipped}, 0);
  std::erase_if(gaps, [](const auto& one) { return !one.first.is_valid(); });
  return gaps;
}

std::vector<Offset> jobs_with_ids_in(const partition::Partition& state, const OffsetGap& gap) {
  const partition::Uniqueness& unique = state.uniqueness();
  std::vector<Offset> jobs = unique.applied.decided_in(gap.from, gap.to);
  if (!unique.announced) return jobs;
  // The log ends with the ids of a lost batch. The empty batch behind them gets these ids.
  for (const partition::UniqueJobs::Id& id : unique.announced->ids)
    if (const Offset job = state.high_watermark() + std::int64_t{id.place}; gap.from <= job && job < gap.to)
      jobs.push_back(job);
  return jobs;
}

}  // namespace

std::vector<partition::Command> loss_commands(const PartitionCopy& copy, const Forced& forced) {
  std::vector<partition::Command> commands;
  partition::NoteGaps noted;
  partition::CancelRecords cancel;  // which frees the ids of its records
  for (const auto& [gap, shift] : emptied_offsets(forced)) {
    noted.gaps.add({gap.from + shift, gap.to + shift});
    for (const Offset job : jobs_with_ids_in(copy.state, gap)) {
      cancel.records.push_back({.offset = job + shift});
      if (cancel.records.size() == kForgottenIdsPerCommand) commands.emplace_back(std::exchange(cancel, {}));
    }
  }
  if (!cancel.records.empty()) commands.emplace_back(std::move(cancel));
  if (!noted.gaps.is_empty()) commands.emplace_back(std::move(noted));
  commands.append_range(mark_doubtful_steps(copy, forced));
  return commands;
}

}  // namespace kontiki::recovery
