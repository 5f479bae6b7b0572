#include "kafka_client/steps/step_json.h"

#include "base/utf8.h"
#include "sasl/crypto.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::kafka_client {
namespace {

records::json::object plain_step_json(const JobStep& step, const std::optional<CallOutcome>& outcome) {
  records::json::object shown;
  shown["kind"] = kStepKinds.at(std::to_underlying(step.kind));
  shown["name"] = as_utf8(step.name);
  shown["state"] = state_of_step(step, outcome);
  shown["at_ms"] = step.at_ms;
  if (step.ends_ms > 0) shown["until_ms"] = step.ends_ms;
  if (step.kind <= StepKind::kCursor || (step.kind == StepKind::kSignal && step.state == StepState::kDone))
    set_bytes_field(shown, "value", step.value.text());
  if (step.has_failed) shown["is_failed"] = true;
  if (outcome) shown["count"] = outcome->children.size();
  return shown;
}

// A letter's reason has 200 bytes, and should name the cause. So the parts are short, and stand in one line.
std::string failure_of_call(const JobStep& step, const CallOutcome& outcome) {
  const auto& children = outcome.children;
  const auto first = std::ranges::find_if(children, is_failure, &CallOutcome::Child::end);
  const auto anew = std::ranges::count(children, true, &CallOutcome::Child::starts_anew);
  std::string error = error_of_child(*first);
  error.resize(std::min(error.find('\n'), error.size()));
  const std::string count = children.size() == 1
                                ? "its child"
                                : fmt::format("{} of {} children", outcome.failures(), children.size());
  return fmt::format("The call '{}' has failed in {}{}: {}: {}", as_utf8(step.name), count,
                     anew == 0 ? "" : fmt::format(" (a redrive starts {} without saved steps)", anew),
                     outcome.places.at(first->place).queue, error);
}

}  // namespace

std::optional<StepKind> step_kind_named(std::string_view name) {
  const auto* found = std::ranges::find(kStepKinds, name);
  if (found == kStepKinds.end()) return std::nullopt;
  return static_cast<StepKind>(found - kStepKinds.begin());
}

std::optional<CallOutcome> outcome_of_call(const JobStep& step) {
  return step.kind == StepKind::kCall ? decode_call_outcome(step.value) : std::nullopt;
}

std::string_view state_of_step(const JobStep& step, const std::optional<CallOutcome>& outcome) {
  if (step.is_open()) return "waiting";
  if (step.kind == StepKind::kLost || step.state == StepState::kFailed) return "failed";
  if (step.kind == StepKind::kCall) return outcome && outcome->failures() == 0 ? "done" : "failed";
  return step.kind == StepKind::kSignal && step.state == StepState::kTimedOut ? "timed_out" : "done";
}

std::string_view state_of_child(const CallOutcome::Child& child) {
  return is_failure(child.end) ? "failed" : child.end == ChildEnd::kAccepted ? "accepted" : "unfinished";
}

std::string error_of_child(const CallOutcome::Child& child) {
  return child.text && !child.text->empty() ? as_utf8(std::string(child.text->text()))
                                            : std::string(describe(child.end));
}

Outcome<records::json::array> steps_json_for_worker(const JobSteps& steps) {
  records::json::array all;
  all.reserve(steps.size());
  for (const JobStep& step : steps) {
    const bool has_children = step.kind == StepKind::kCall && !step.is_open();
    const std::optional<CallOutcome> outcome = has_children ? outcome_of_call(step) : std::nullopt;
    if (has_children && (!outcome || outcome->count(ChildEnd::kUnfinished) > 0))
      return refuse(Code::kOtherStep,
                    fmt::format("The saved call '{}' cannot be read. Redrive the job with --from-start.",
                                as_utf8(step.name)));
    records::json::object shown = plain_step_json(step, outcome);
    if (outcome) {
      if (!step.digest.empty()) shown["digest"] = as_utf8(step.digest);
      records::json::array& children = shown["children"].emplace_array();
      children.reserve(outcome->children.size());
      for (std::size_t index = 0; index < outcome->children.size(); ++index)
        children.emplace_back(child_json(*outcome, index));
      if (outcome->failures() > 0) shown["error"] = failure_of_call(step, *outcome);
    }
    all.emplace_back(std::move(shown));
  }
  return all;
}

records::json::array steps_json(const JobSteps& steps) {
  records::json::array all;
  all.reserve(steps.size());
  for (const JobStep& step : steps) {
    const std::optional<CallOutcome> outcome = outcome_of_call(step);
    records::json::object shown = plain_step_json(step, outcome);
    if (outcome) {
      shown["accepted"] = outcome->count(ChildEnd::kAccepted);
      shown["failed"] = outcome->failures();
      shown["unfinished"] = outcome->count(ChildEnd::kUnfinished);
      if (!step.is_open() && outcome->failures() > 0) shown["error"] = failure_of_call(step, *outcome);
    }
    all.emplace_back(std::move(shown));
  }
  return all;
}

records::json::object child_json(const CallOutcome& outcome, std::size_t index) {
  const CallOutcome::Child& child = outcome.children.at(index);
  const QueuePlace& place = outcome.places.at(child.place);
  records::json::object shown;
  shown["queue"] = place.queue;
  shown["partition"] = place.partition;
  if (child.offset != kNoOffset) shown["offset"] = child.offset.value;
  shown["state"] = state_of_child(child);
  if (is_failure(child.end)) {
    shown["cause"] = name_of(child.end);
    shown["error"] = error_of_child(child);
  } else if (child.end == ChildEnd::kAccepted && child.text) {
    set_bytes_field(shown, "result", child.text->text());
  } else if (child.end == ChildEnd::kAccepted) {
    shown["result"] = nullptr;
  }
  return shown;
}

void set_bytes_field(records::json::object& object, const std::string& name, std::string_view bytes) {
  if (is_utf8(bytes))
    object[name] = bytes;
  else
    object[name + "_base64"] = sasl::to_base64(bytes);
}

}  // namespace kontiki::kafka_client
