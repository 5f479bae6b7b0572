#include "recovery/doubtful_steps.h"

#include <algorithm>
#include <optional>
#include <set>

namespace kontiki::recovery {
namespace {

// The state lacks the effects of some entries up to this one. They concerned only jobs below the offset.
struct UnknownPast {
  Index until;
  Offset below;
};

// A snapshot has the effects of the entries before it.
std::optional<UnknownPast> unknown_past_of(const PartitionCopy& copy, const Forced& forced) {
  if (forced.is_end_lost) return UnknownPast{copy.state.applied(), copy.state.high_watermark()};
  const LogSource& source = copy.source;
  const Index known = source.snapshot ? source.snapshot->applied : Index(0);
  if (const auto& holes = copy.scan.holes; !holes.empty() && holes.back().last.index > known)
    return UnknownPast{holes.back().last.index, holes.back().last.next_offset};
  if (source.lacks_state()) return UnknownPast{source.state.start.index, source.state.start.next_offset};
  return std::nullopt;
}

// A later save has counted the job's steps. That count does not show the lost end of a wait, or a lost cursor.
bool may_lack_steps(std::span<const partition::StepPlace> places, Index unknown_until) {
  if (std::ranges::contains(places, StepKind::kLost, &partition::StepPlace::kind)) return false;
  const auto is_earlier = [&](const partition::StepPlace& place) { return place.entry <= unknown_until; };
  const auto may_be_replaced = [&](const partition::StepPlace& place) {
    return is_earlier(place) && place.is_replaceable();
  };
  return std::ranges::all_of(places, is_earlier) || std::ranges::any_of(places, may_be_replaced);
}

// A job that a worker has had may have saved its first step.
std::set<Offset> begun_jobs(const partition::StepTable& table, const share::Window& window, Offset below) {
  std::set<Offset> jobs;
  for (auto job = table.next_job(Offset(0)); job && *job < below; job = table.next_job(*job + 1))
    jobs.insert(*job);
  for (const auto& [first, range] : window.ranges()) {
    const bool has_begun = range.deliveries > 0 || range.state == share::State::kBackingOff;
    if (!has_begun || range.state == share::State::kFinished) continue;
    for (Offset job = first; job <= range.last && job < below; ++job) jobs.insert(job);
  }
  return jobs;
}

}  // namespace

std::vector<partition::Command> mark_doubtful_steps(const PartitionCopy& copy, const Forced& forced) {
  const partition::StepTable& table = copy.state.steps();
  const auto past = unknown_past_of(copy, forced);
  if (!past || table.group().empty() || forced.is_mirrored) return {};
  const share::Window* known = copy.state.share_groups().find(table.group());
  const share::Window not_begun;
  const share::Window& window = known == nullptr ? not_begun : *known;
  std::vector<partition::Command> commands;
  for (const Offset job : begun_jobs(table, window, past->below)) {
    const share::Part part = window.part_from(job);
    if (part.has_result() || part.state == share::State::kFinished) continue;
    const auto places = table.places_of(job);
    if (!may_lack_steps(places, past->until)) continue;
    commands.emplace_back(partition::SaveSteps{.group = table.group(),
                                               .job = job >= forced.skipped_from ? job + forced.skipped : job,
                                               .steps = lost_steps(1, places.size()),
                                               .wakes = true});
  }
  return commands;
}

}  // namespace kontiki::recovery
