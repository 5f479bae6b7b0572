#include "share/dropped_results.h"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace kontiki::share {
namespace {

constexpr std::int64_t kDroppedRunMin = 32;  // jobs in a row, before any is marked in advance
constexpr std::int64_t kMarkedAhead = 8192;

std::optional<JobNotes::Ending> mark_of_dropped(const JobNotes& notes, Offset job) {
  const auto ending = notes.ending_of(job);
  return ending && ending->end == JobNotes::End::kResultDropped ? ending : std::nullopt;
}

}  // namespace

std::vector<JobNotes::Ending> endings_for_results(const JobNotes& notes, Offset window_end,
                                                  const Verdicts& verdicts, std::span<const Ruling> rulings,
                                                  bool keeps_results) {
  std::vector<JobNotes::Ending> endings;
  bool goes_on_dropping = false;
  for (std::size_t i = 0; i < verdicts.records.size(); ++i) {
    const Verdicts::Record& record = verdicts.records[i];
    const Offset job = record.offset;
    const bool is_dropped = !keeps_results && record.result_kind != ResultKind::kNull;
    if ((!is_dropped && notes.endings().empty()) ||
        (rulings[i] != Ruling::kDone && rulings[i] != Ruling::kDoneLate))
      continue;
    if (const auto run = is_dropped && !goes_on_dropping ? mark_of_dropped(notes, job - 1) : std::nullopt)
      goes_on_dropping = job - run->first >= kDroppedRunMin;
    const auto mark = mark_of_dropped(notes, job);
    if (is_dropped == (mark && mark->deliveries == record.deliveries)) continue;
    const auto end = is_dropped ? JobNotes::End::kResultDropped : JobNotes::End::kAccepted;
    if (!endings.empty() && endings.back().last + 1 == job && endings.back().end == end &&
        endings.back().deliveries == record.deliveries)
      endings.back().last = job;
    else
      endings.push_back({job, job, end, record.deliveries});
  }
  // This command is applied before a worker gets one of these jobs.
  if (goes_on_dropping && !mark_of_dropped(notes, window_end + kMarkedAhead / 2))
    endings.push_back({window_end, window_end + kMarkedAhead, JobNotes::End::kResultDropped, 1});
  return endings;
}

}  // namespace kontiki::share
