#include "partition/job_batches/job_batch_queries.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::partition {
namespace {

// Each range has the first and the last offset of the first adds of accepted members that have returned.
std::vector<std::pair<Offset, Offset>> returned_first_adds(const JobRuns& members, JobBatchNumber batch) {
  std::vector<std::pair<Offset, Offset>> ranges;
  for (auto run = members.next_returned_of(batch, Offset(0)); run;
       run = members.next_returned_of(batch, run->last + 1))
    if (run->state.is_accepted())
      ranges.emplace_back(run->first - run->state.moved_by, run->last - run->state.moved_by);
  return ranges;
}

}  // namespace

std::map<Offset, Offset> accepted_by_first_add(const JobRuns& members, JobBatchNumber batch, Offset from,
                                               std::size_t count_max) {
  std::map<Offset, Offset> page;
  const auto is_behind = [&](Offset first_add) {
    return page.size() == count_max && (page.empty() || first_add > page.rbegin()->first);
  };
  const auto add = [&](const JobRun& run) {
    if (!run.state.is_accepted()) return;
    const std::int64_t moved_by = run.state.moved_by;
    for (Offset at = std::max(run.first - moved_by, from); at <= run.last - moved_by && !is_behind(at);
         ++at) {
      page[at] = at + moved_by;
      if (page.size() > count_max) page.erase(std::prev(page.end()));
    }
  };
  for (auto run = members.next_of(batch, from); run && !is_behind(run->first);
       run = members.next_of(batch, run->last + 1))
    if (run->state.moved_by == 0) add(*run);
  for (auto run = members.next_returned_of(batch, Offset(0)); run;
       run = members.next_returned_of(batch, run->last + 1))
    add(*run);
  return page;
}

std::int64_t accepted_repeats(const JobRuns& members, JobBatchNumber batch) {
  std::vector<std::pair<Offset, Offset>> ranges = returned_first_adds(members, batch);
  std::ranges::sort(ranges);
  std::int64_t repeats = 0;
  Offset unseen(0);
  for (const auto& [first, last] : ranges) {
    const Offset from = std::clamp(unseen, first, last + 1);
    repeats += from - first;
    for (auto run = members.next_of(batch, from); from <= last && run && run->first <= last;
         run = members.next_of(batch, run->last + 1))
      if (run->state.moved_by == 0 && run->state.is_accepted())
        repeats += std::min(run->last, last) - run->first + 1;
    unseen = std::max(unseen, last + 1);
  }
  return repeats;
}

bool has_unfinished_earlier_step(const JobBatches& batches, const PendingJoins& pending, JobBatchNumber batch,
                                 std::int64_t& work) {
  const JobRuns& members = batches.members();
  std::set<JobBatchNumber> seen{batch};
  for (std::vector<JobBatchNumber> left{batch}; !left.empty();) {
    const JobBatchNumber step = left.back();
    left.pop_back();
    if (members.tally_of(step).failed == 0) continue;
    for (auto run = members.next_of(step, Offset(0)); run; run = members.next_of(step, run->last + 1)) {
      ++work;
      if (!run->state.has_failed || run->state.replaced_at != Offset(0)) continue;
      for (auto link = batches.followers().next(run->first); link && link->first <= run->last;
           link = batches.followers().next(link->last + 1)) {
        const JobBatchNumber earlier = link->state.batch;
        if (!seen.insert(earlier).second) continue;
        if (members.tally_of(earlier).open > 0 || pending.has_members_of(batches.all().at(earlier).name))
          return true;
        left.push_back(earlier);
      }
    }
  }
  return false;
}

}  // namespace kontiki::partition
