#include "broker/queue/children/call_outcomes.h"

#include <algorithm>
#include <map>
#include <utility>

namespace kontiki::broker {
namespace {

// A text and a child's steps have their size before them.
constexpr std::size_t kOutcomeSizeBytes = 4;

// Returns false, and takes nothing, if the bytes do not fit.
bool take_outcome_room(std::size_t& room, std::size_t bytes) {
  if (bytes > room) return false;
  room -= bytes;
  return true;
}

std::size_t bare_bytes_of(const CallOutcome& outcome) {
  CallOutcome bare{outcome.places, std::vector<CallOutcome::Child>(outcome.children.size())};
  return encode_call_outcome(bare).size();
}

}  // namespace

std::optional<CallOutcome> outcome_in(const JobSteps& steps, StepKey key) {
  const auto step = std::ranges::find(steps, key, &JobStep::key);
  return step == steps.end() || step->kind != StepKind::kCall ? std::nullopt
                                                              : decode_call_outcome(step->value);
}

void continue_call(partition::Call& call, const CallOutcome& earlier) {
  const std::vector<QueuePlace> chosen = std::exchange(call.places, {});
  std::map<QueuePlace, std::uint16_t> indexes;
  for (std::size_t i = 0; i < call.children.size(); ++i) {
    partition::Call::Child& child = call.children[i];
    const CallOutcome::Child& before = earlier.children[i];
    const bool stays = before.end == ChildEnd::kAccepted;
    const QueuePlace& place = stays ? earlier.places[before.place] : chosen[child.place];
    const auto [index, is_new] = indexes.try_emplace(place, static_cast<std::uint16_t>(call.places.size()));
    if (is_new) call.places.push_back(place);
    child = {.place = index->second, .resumes = !before.steps.empty()};
    if (stays)
      child = {.place = index->second, .end = before.end, .is_in_step = true, .offset = before.offset};
  }
}

partition::Call with_ends(partition::Call call, std::vector<partition::ChildEnds::End> ends) {
  for (partition::ChildEnds::End& end : ends) {
    partition::Call::Child& child = call.children.at(end.number);
    if (child.end != ChildEnd::kUnfinished) continue;
    child.end = end.end;
    child.offset = end.offset;
    if (end.words != partition::Call::Words()) call.words.emplace(end.number, std::move(end.words));
  }
  return call;
}

MergedOutcome merge_outcome(const partition::Call& call, const std::optional<CallOutcome>& stored) {
  const bool has_stored = stored && stored->children.size() == call.children.size();
  MergedOutcome merged{.outcome = {call.places, {}}};
  merged.outcome.children.reserve(call.children.size());
  auto words = call.words.begin();
  for (std::size_t i = 0; i < call.children.size(); ++i) {
    const partition::Call::Child& child = call.children[i];
    const CallOutcome::Child before = has_stored ? stored->children[i] : CallOutcome::Child();
    CallOutcome::Child& now = merged.outcome.children.emplace_back(child.place, child.end, child.offset);
    if (child.is_in_step && before.end != ChildEnd::kUnfinished && before.offset == child.offset) {
      now = before;
      now.place = child.place;
      continue;
    }
    if (child.is_in_step) {
      now = {.place = child.place};
      merged.missing.push_back(static_cast<std::uint16_t>(i));
    } else if (words != call.words.end() && words->first == i) {
      now.text = words->second.text;
      now.steps = words->second.steps;
      now.starts_anew = (words++)->second.starts_anew;
    }
    // A child may end before it has got its earlier steps, and a cancelled one has lost them.
    if (child.resumes && now.end != ChildEnd::kAccepted && now.steps.empty() && !now.starts_anew)
      now.steps = before.steps;
  }
  return merged;
}

void fit_outcome(CallOutcome& outcome, OutcomeRoom room) {
  std::size_t left = room.counted_bytes - std::min(room.counted_bytes, bare_bytes_of(outcome));
  for (CallOutcome::Child& child : outcome.children) {
    if (child.end != ChildEnd::kAccepted || !child.text) continue;
    if (take_outcome_room(left, child.text->size() + kOutcomeSizeBytes)) continue;
    child.end = ChildEnd::kNoResult;
    child.text.reset();
  }
  left = std::min(left, kChildErrorBytesMax);
  for (CallOutcome::Child& child : outcome.children) {
    if (child.end == ChildEnd::kAccepted) continue;
    if (child.text && !take_outcome_room(left, child.text->size() + kOutcomeSizeBytes)) child.text.reset();
    if (child.steps.empty() || take_outcome_room(room.step_bytes, child.steps.size())) continue;
    child.steps = {};
    child.starts_anew = true;
  }
}

}  // namespace kontiki::broker
