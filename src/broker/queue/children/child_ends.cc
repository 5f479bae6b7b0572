#include "broker/queue/children/child_ends.h"

#include "broker/replicas/partition_host.h"
#include "share/worker_output.h"
#include "share/worker_result.h"

#include <utility>

namespace kontiki::broker {

std::optional<partition::ChildEnds::End> read_child_end(const PartitionHost& host,
                                                        const partition::Children::Row& child,
                                                        StepsReader& reader, WakeUp& wake_up) {
  const partition::Partition& state = host.partition();
  partition::ChildEnds::End end{child.number, child.end, child.job};
  if (!partition::is_archiving(child.end)) return end;
  // `recover` may have left a hole where the window got the end.
  const share::Window* window = state.share_groups().find(state.children().group());
  const share::Part part = window == nullptr ? share::Part() : window->part_from(child.job);
  if (part.state != share::State::kArchiving || part.has_result() != (child.end == ChildEnd::kAccepted)) {
    end.end = ChildEnd::kLost;
    return end;
  }
  std::string_view error = window->find(child.job)->second.reason();
  if (part.has_result()) {
    const share::WorkerResult result = share::result_in(error);
    if (const auto value = result.value()) end.words.text = Slice::copy_of(*value);
    error = result.error();
    if (error.empty()) return end;
    end.end = ChildEnd::kNoResult;
  } else {
    error = share::split_reason(error).reason;
    if (error.empty() && child.end == ChildEnd::kOutOfTries) error = state.job_notes().error_of(child.job);
  }
  if (!error.empty()) end.words.text = Slice::copy_of(error);
  if (state.steps().places_of(child.job).empty()) return end;

  const ReadSteps read = reader.read(host, child.job, {}, &wake_up);
  if (!read.is_read()) return std::nullopt;
  Slice steps = encode_steps(read.steps);
  end.words.starts_anew = read.lost > 0 || steps.size() > kChildStepBytesMax;
  if (!end.words.starts_anew) end.words.steps = std::move(steps);
  return end;
}

share::Change finishing_of_children(const std::string& group, const share::Window& window,
                                    std::span<const Offset> settled, KeptEnds kept) {
  share::Change change{.group = group, .start = {}, .lock = {}, .parts = {}};
  for (const Offset job : settled) {
    const auto found = window.find(job);
    if (found == window.ranges().end() || found->second.state != share::State::kArchiving) continue;
    const share::Window::Range& range = found->second;
    const bool is_kept = !range.has_result() ? kept.letters
                         : share::result_in(range.reason()).kind == share::ResultKind::kNull
                             ? kept.null_results
                             : kept.results;
    if (!is_kept) share::append(change.parts, {job, job, share::State::kFinished});
  }
  return change;
}

}  // namespace kontiki::broker
