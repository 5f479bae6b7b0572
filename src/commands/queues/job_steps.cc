#include "commands/queues/job_steps.h"

#include "base/utf8.h"
#include "commands/terminal/shared.h"
#include "kafka_client/steps/step_json.h"

#include <fmt/format.h>

#include <string>
#include <utility>

namespace kontiki::commands {
namespace {

constexpr std::size_t kStepCellBytesMax = 80;

std::string step_cell(std::string_view bytes) {
  const std::string_view start = utf8_head(bytes, kStepCellBytesMax);
  return or_dash(printable(std::string(start)) + (start.size() < bytes.size() ? "..." : ""));
}

std::string step_detail(const JobStep& step, const std::optional<CallOutcome>& outcome) {
  std::string until = step.is_open() && step.ends_ms > 0 ? "until " + time_text(step.ends_ms) : "";
  if (outcome)
    return fmt::format("{} accepted, {} failed, {} unfinished{}{}", outcome->count(ChildEnd::kAccepted),
                       outcome->failures(), outcome->count(ChildEnd::kUnfinished), until.empty() ? "" : ", ",
                       until);
  return step.is_open() || step.kind == StepKind::kCall ? or_dash(until) : step_cell(step.value.text());
}

}  // namespace

void print_steps(Io& io, const kafka_client::QueueJob& job) {
  const bool has_steps = job.steps && !job.steps->empty();
  if (has_steps || job.lost_steps > 0)
    fmt::print(io.out, "steps{}\n", job.lost_steps > 0 ? " (some are lost)" : "");
  if (!has_steps) return;
  Table table({"  name", "kind", "state", "since", "value"});
  for (const JobStep& step : *job.steps) {
    const std::optional<CallOutcome> outcome = kafka_client::outcome_of_call(step);
    table.add({"  " + or_dash(printable(step.name)),
               std::string(kafka_client::kStepKinds.at(std::to_underlying(step.kind))),
               fmt::format("{}{}", kafka_client::state_of_step(step, outcome),
                           step.has_failed ? " (a redrive repeats it)" : ""),
               time_text(step.at_ms), step_detail(step, outcome)});
  }
  table.print(io.out);
}

void print_children(Io& io, const kafka_client::ChildPage& page, std::int64_t skipped) {
  if (page.shown.empty()) return fmt::print(io.out, "no such children\n");
  Table table({"child", "queue", "partition", "offset", "state", "within", "result or error"});
  for (const std::size_t index : page.shown) {
    const CallOutcome::Child& child = page.outcome.children[index];
    const QueuePlace& place = page.outcome.places[child.place];
    const bool has_failed = is_failure(child.end);
    table.add({std::to_string(index), place.queue, number_text(place.partition),
               number_text(child.offset.value),
               has_failed ? fmt::format("failed ({})", name_of(child.end))
                          : std::string(kafka_client::state_of_child(child)),
               child.steps.empty() ? "-" : page.path + std::to_string(index),
               step_cell(has_failed ? kafka_client::error_of_child(child)
                                    : std::string(child.text.value_or(Slice()).text()))});
  }
  table.print(io.out);
  if (const std::int64_t end = skipped + std::ssize(page.shown); end < page.total)
    fmt::print(io.out, "--skip {} shows the next ones of {}\n", end, page.total);
}

}  // namespace kontiki::commands
