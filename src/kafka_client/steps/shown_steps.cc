#include "kafka_client/steps/shown_steps.h"

#include "base/printable.h"
#include "kafka/messages/job_calls.h"
#include "kafka/messages/job_steps.h"
#include "kafka_client/partition_requests.h"
#include "kafka_client/steps/delivery.h"
#include "kafka_client/steps/step_json.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <utility>

namespace kontiki::kafka_client {
namespace {

// The ids of a job's open calls, by their names.
using OpenCallIds = std::map<std::string, CallId>;

Task<JobSteps> listed_steps(Client& client, const Queue& queue, QueueJob& job, std::string_view action) {
  const kafka::ListStepsRequest request{queue.name, job.place.partition, job.place.offset};
  const auto answer = co_await ask_partition(client, request, action);
  job.lost_steps = answer.lost;
  co_return co_await steps_in_answer(answer.steps);
}

Task<OpenCallIds> add_steps(Client& client, const Queue& queue, QueueJob& job) {
  OpenCallIds ids;
  if (job.steps) co_return ids;
  JobSteps& steps = job.steps.emplace();
  if (!job.facts.has_steps) co_return ids;
  const std::string action = fmt::format("read the steps of a job in the queue '{}'", queue.name);
  steps = co_await listed_steps(client, queue, job, action);
  const auto is_open_call = [](const JobStep& step) {
    return step.kind == StepKind::kCall && step.is_open();
  };
  if (std::ranges::none_of(steps, is_open_call)) co_return ids;
  const kafka::DescribeCallsRequest request{queue.name, job.place.partition, job.place.offset};
  const auto answer = co_await ask_partition(client, request, action);
  for (const auto& call : answer.calls) ids[call.name] = call.id;
  // A call may have closed between the two requests.
  if (std::ranges::count_if(steps, is_open_call) > std::ssize(ids))
    steps = co_await listed_steps(client, queue, job, action);
  for (JobStep& step : steps) {
    const auto call = std::ranges::find(answer.calls, step.name, &kafka::DescribeCallsResponse::Call::name);
    if (is_open_call(step) && call != answer.calls.end()) step.value = call->outcome;
  }
  co_return ids;
}

// `within` has two numbers for each generation: the place of a call among the steps, and the index of its child.
Outcome<JobSteps> steps_within(JobSteps steps, std::string_view within) {
  const auto next_number = [&within] {
    const std::string_view digits = within.substr(0, within.find('.'));
    within.remove_prefix(std::min(digits.size() + 1, within.size()));
    std::size_t number = SIZE_MAX;
    const auto* end = std::from_chars(digits.data(), digits.data() + digits.size(), number).ptr;
    return end == digits.data() + digits.size() ? number : SIZE_MAX;
  };
  while (!within.empty()) {
    const std::size_t place = next_number(), index = next_number();
    const auto outcome = place < steps.size() ? outcome_of_call(steps[place]) : std::nullopt;
    auto inner = outcome && index < outcome->children.size()
                     ? decode_steps(outcome->children[index].steps.bytes())
                     : std::nullopt;
    if (!inner) return refuse(Code::kNotFound, "The job has no failed child with this value of within.");
    steps = std::move(*inner);
  }
  return steps;
}

Task<> add_child_offsets(Client& client, const CallId& id, ChildPage& page) {
  std::set<std::uint16_t> lacking;
  for (const std::size_t index : page.shown)
    if (const auto& child = page.outcome.children[index]; child.end == ChildEnd::kUnfinished)
      lacking.insert(child.place);
  const std::vector<std::uint16_t> places(lacking.begin(), lacking.end());
  auto ask = [&](std::int32_t turn) -> Task<bool> {
    const std::uint16_t place = places[static_cast<std::size_t>(turn)];
    const TopicPartition at{page.outcome.places[place].queue, page.outcome.places[place].partition};
    const kafka::DescribeCallsRequest request{.topic = at.topic, .partition = at.partition, .call_id = id};
    const Wait wait(request.timeout_ms);
    const auto asking = client.call_leader(at, request, wait);
    const auto answer = co_await attempt(asking);
    if (!answer) co_return false;
    auto& children = page.outcome.children;
    for (const auto& one : answer->children)
      if (const auto index = static_cast<std::size_t>(one.number);
          index < children.size() && children[index].place == place)
        children[index].offset = Offset(one.offset);
    co_return true;
  };
  co_await in_each_partition<bool>(static_cast<std::int32_t>(places.size()), ask);
}

std::string why_no_children(const JobName& job, const JobSteps& steps, const std::string& wanted) {
  constexpr std::size_t kNamedCallsMax = 10;
  std::vector<std::string> calls;
  for (const JobStep& step : steps) {
    if (step.kind != StepKind::kCall) continue;
    if (step.name == wanted)
      return fmt::format(
          "The call '{}' of the job {} has no children now. A worker adds them when it next runs the job.",
          printable(wanted), job_name_text(job));
    if (calls.size() <= kNamedCallsMax)
      calls.push_back(calls.size() < kNamedCallsMax ? fmt::format("'{}'", printable(step.name))
                                                    : "and others");
  }
  return fmt::format("The job {} has no call '{}'. {}", job_name_text(job), printable(wanted),
                     !calls.empty()  ? fmt::format("Its calls are {}.", fmt::join(calls, ", "))
                     : steps.empty() ? "It has saved no steps yet, or it has finished and keeps none."
                                     : "None of its steps is a call.");
}

}  // namespace

Task<QueueJob> find_job_with_steps(Client& client, const Queue& queue, const JobName& name) {
  QueueJob job = co_await find_job(client, queue, name);
  co_await add_steps(client, queue, job);
  co_return job;
}

Task<ChildPage> list_children(Client& client, const Queue& queue, const JobName& name,
                              const ChildChoice& choice) {
  if (choice.state && !std::ranges::contains(kChildStates, *choice.state))
    co_await refuse(Code::kBadRequest,
                    fmt::format("The state must be one of {}.", fmt::join(kChildStates, ", ")));
  QueueJob job = co_await find_job(client, queue, name);
  const OpenCallIds ids = co_await add_steps(client, queue, job);
  const JobSteps steps = co_await steps_within(job.steps.value_or(JobSteps()), choice.within);
  const auto call = std::ranges::find_if(
      steps, [&](const JobStep& step) { return step.kind == StepKind::kCall && step.name == choice.step; });
  std::optional<CallOutcome> outcome = call == steps.end() ? std::nullopt : outcome_of_call(*call);
  if (!outcome) co_await refuse(Code::kNotFound, why_no_children(name, steps, choice.step));
  ChildPage page{
      .outcome = std::move(*outcome),
      .path = fmt::format("{}{}{}.", choice.within, choice.within.empty() ? "" : ".", call - steps.begin())};
  for (std::size_t index = 0; index < page.outcome.children.size(); ++index) {
    if (choice.state && state_of_child(page.outcome.children[index]) != *choice.state) continue;
    if (++page.total > choice.skip && std::ssize(page.shown) < choice.limit) page.shown.push_back(index);
  }
  if (const auto id = ids.find(choice.step); id != ids.end() && choice.within.empty())
    co_await add_child_offsets(client, id->second, page);
  co_return page;
}

records::json::object children_json(const ChildPage& page) {
  records::json::array children;
  for (const std::size_t index : page.shown) {
    records::json::object shown = child_json(page.outcome, index);
    shown["index"] = index;
    const std::optional<JobSteps> steps = decode_steps(page.outcome.children[index].steps.bytes());
    if (steps && !steps->empty()) {
      shown["steps"] = steps_json(*steps);
      shown["within"] = page.path + std::to_string(index);
    }
    children.emplace_back(std::move(shown));
  }
  return {{"total", page.total}, {"children", std::move(children)}};
}

}  // namespace kontiki::kafka_client
