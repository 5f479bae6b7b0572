#include "partition/needed_offsets.h"

#include "model/message_runs.h"

#include <algorithm>
#include <iterator>

namespace kontiki::partition {

void NeededOffsets::other_runs(Offset from, Offset to, const Run& run) const {
  if (rules_.keeps_unfinished && rules_.awaits_group) run(from, to);
  if (rules_.moves_all_away) run(partition_.moves().scheduled_end(), to);
  run(partition_.last_stable_offset(), to);
  // A plan has finished its letters in their window already.
  for (const MovePlan& plan : partition_.moves().plans()) {
    for (const WaitingRecord& record : plan.due) run(record.offset, record.offset + 1);
    for (const share::Part& part : plan.letters) run(part.first, part.last + 1);
    // A backup finds a redriven job only in its letter, until the target has it.
    for (const share::Part& sent : plan.sent_back) run(sent.first, sent.last + 1);
  }
  if (rules_.keeps_unfinished) return;
  for (const auto& [group, window] : partition_.share_groups().windows())
    for (const std::set<Offset>* ranges : {&window.archiving(), &window.results()}) {
      auto first = ranges->upper_bound(from);
      if (first != ranges->begin()) --first;
      for (; first != ranges->end() && *first < to; ++first) run(*first, window.part_from(*first).last + 1);
    }
}

NeededOffsets::Count NeededOffsets::count(Offset from, Offset to) const {
  const std::int64_t all = to - from;
  from = std::max(from, partition_.deleted_below());
  Count count{.is_whole = all == 0};
  if (from >= to) return count;
  const auto add = [&](std::int64_t records) {
    count.sum += records;
    count.is_whole |= records == all;
  };
  for (const MessageRuns::Run& run : MessageRuns(partition_.gaps(), from, to)) {
    add(partition_.moves().waiting_in(run.from, run.to));
    add(rules_.kept_ends.count(run.from, run.to));
    other_runs(run.from, run.to, [&](Offset first, Offset end) {
      add(std::max<std::int64_t>(std::min(end, run.to) - std::max(first, run.from), 0));
    });
    if (rules_.keeps_unfinished)
      for (const auto& [group, window] : partition_.share_groups().windows())
        add(window.unfinished_in(run.from, run.to));
  }
  return count;
}

std::vector<bool> NeededOffsets::marks(Offset from, Offset to) const {
  std::vector<bool> marks(static_cast<std::size_t>(to - from));
  const Offset kept = std::max(from, partition_.deleted_below());
  if (kept >= to) return marks;
  const Run mark = [&](Offset first, Offset end) {
    for (Offset at = std::max(first, kept); at < std::min(end, to); ++at)
      marks[static_cast<std::size_t>(at - from)] = true;
  };
  other_runs(kept, to, mark);
  rules_.kept_ends.each_run(kept, to, mark);
  if (partition_.moves().waiting_in(kept, to) > 0)
    for (Offset at = kept; at < to; ++at)
      if (partition_.moves().waiting_in(at, at + 1) > 0) mark(at, at + 1);
  if (!rules_.keeps_unfinished) return marks;
  for (const auto& [group, window] : partition_.share_groups().windows())
    for (Offset at = kept; at < to;) {
      const share::Part part = window.part_from(at);
      if (part.state != share::State::kFinished) mark(at, part.last + 1);
      at = part.last + 1;
    }
  return marks;
}

}  // namespace kontiki::partition
