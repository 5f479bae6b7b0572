#include "sim/check/step_history.h"

#include "model/record_batch.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <string_view>

namespace kontiki::sim {

std::string StepHistory::result_of_child(const std::string& job, std::size_t number) {
  return fmt::format("part {} of {}", number, job);
}

std::string StepHistory::told_of_call(const std::string& job, const JobStep& step, bool& has_failures) {
  const auto outcome = decode_call_outcome(step.value);
  if (!outcome || outcome->count(ChildEnd::kUnfinished) > 0)
    return fmt::format("the call of {} has closed without the ends of its children", job);
  has_failures = outcome->failures() > 0;
  for (std::size_t number = 0; number < outcome->children.size(); ++number) {
    const CallOutcome::Child& child = outcome->children[number];
    if (child.end != ChildEnd::kAccepted) continue;
    if (!child.text || child.text->text() != result_of_child(job, number))
      return fmt::format("child {} of {} has the result '{}'", number, job,
                         child.text.value_or(Slice()).text());
    results_.try_emplace({job, number}, ++now_);
  }
  return {};
}

std::string StepHistory::told(const std::string& job, const JobStep& step) {
  if (step.is_open() || step.kind == StepKind::kCursor) return {};
  bool has_failures = false;
  if (step.kind == StepKind::kCall)
    if (std::string wrong = told_of_call(job, step, has_failures); !wrong.empty()) return wrong;
  // A redrive repeats a failed call.
  if (has_failures) return {};
  const Told newest{step.state, step.name, std::string(step.value.text()), ++now_};
  const Told& first = steps_[job].try_emplace(step.key(), newest).first->second;
  if (first.state == newest.state && first.value == newest.value) return {};
  return fmt::format("the step '{}' of {} was {:?} in state {}, and is {:?} in state {}", step.name, job,
                     first.value, std::to_underlying(first.state), newest.value,
                     std::to_underlying(newest.state));
}

std::string StepHistory::read(const std::string& job, const JobSteps& steps, Moment asked) {
  for (const auto& [key, earlier] : steps_[job]) {
    const auto step = std::ranges::find(steps, key, &JobStep::key);
    if (earlier.at <= asked && (step == steps.end() || step->is_open()))
      return fmt::format("the committed step '{}' of {} runs again", earlier.name, job);
  }
  for (const JobStep& step : steps)
    if (std::string wrong = told(job, step); !wrong.empty()) return wrong;
  return {};
}

std::string StepHistory::called(const std::string& job, std::size_t number, Moment asked) const {
  const auto result = results_.find({job, number});
  if (result == results_.end() || result->second > asked) return {};
  return fmt::format("child {} of {} is called again, although it was accepted", number, job);
}

std::string judge_stored_children(const FoundLog& log) {
  std::set<std::string_view> values;
  std::string wrong;
  for (const Entry& entry : log.entries) {
    if (entry.header.kind != EntryKind::kData) continue;
    RecordBatchView::parse(entry.payload.bytes())->for_each([&](const RecordBatchView::Record& record) {
      const std::string_view value = as_text(record.value.value_or(Bytes()));
      if (!values.insert(value).second) wrong = fmt::format("the child {} is stored twice", value);
      return wrong.empty();
    });
  }
  return wrong;
}

}  // namespace kontiki::sim
