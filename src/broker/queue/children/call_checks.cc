#include "broker/queue/children/call_checks.h"

#include "broker/replicas/partition_host.h"
#include "broker/shard/shard_context.h"

#include <ranges>
#include <utility>

namespace kontiki::broker {
namespace {

// A call counts as so many children, beside its own.
constexpr std::int64_t kChildrenOfACheckedCall = 8;
constexpr std::int64_t kCheckedChildrenAtOnce = 32'768;
constexpr std::int64_t kCheckAgainMs = 20;
// The children's partitions may have lost their leaders at the same moment.
constexpr std::int64_t kFirstCheckMs = 2'000;

bool is_awaited_call(const partition::Partition& state, Offset parent, StepKey key) {
  const partition::StepPlace* step = state.steps().find(parent, key);
  return step != nullptr && step->is_awaited;
}

}  // namespace

CallChecks::CallChecks(const SharePart& base, StepKeeper& keeper)
    : SharePart(base),
      keeper_(keeper),
      closed_timer_(shard_.deadlines(), [this] { tell_closed(); }),
      sweep_timer_(shard_.deadlines(), [this] { sweep(); }) {
  changed();
}

void CallChecks::changed() {
  if (host_.partition().has_closed_calls()) closed_timer_.within(0);
  if (next_parent_ && !host_.partition().calls().is_empty()) sweep_timer_.within(kFirstCheckMs);
}

void CallChecks::upkeep() {
  if (host_.partition().calls().is_empty()) return;
  next_parent_ = next_parent_.value_or(Offset(0));
  sweep_timer_.within(0);
}

void CallChecks::tell_closed() {
  Checks checks;
  for (const partition::ClosedCall& call : host_.take_closed_calls())
    for (const QueuePlace& place : call.places) checks[place].closed.push_back(call.id);
  if (host_.serves() && tends_child_jobs(host_)) send(std::move(checks));
}

// Only a parent that waits has added all its children.
void CallChecks::sweep() {
  if (!next_parent_ || !host_.serves() || !tends_child_jobs(host_)) return;
  const partition::Calls& calls = host_.partition().calls();
  Checks checks;
  std::int64_t left = kCheckedChildrenAtOnce;
  Offset last = kNoOffset;
  auto name = calls.by_parent().lower_bound({*next_parent_, 0});
  for (; name != calls.by_parent().end() && (left > 0 || name->first.first == last); ++name) {
    last = name->first.first;
    left -= kChildrenOfACheckedCall;
    if (!is_awaited_call(host_.partition(), last, name->first.second)) continue;
    const partition::Call& call = *calls.find(name->second);
    left -= std::ssize(call.children);
    std::vector<std::vector<std::uint16_t>> numbers(call.places.size());
    for (std::size_t i = 0; i < call.children.size(); ++i)
      if (call.children[i].end == ChildEnd::kUnfinished)
        numbers[call.children[i].place].push_back(static_cast<std::uint16_t>(i));
    for (std::size_t i = 0; i < numbers.size(); ++i)
      if (!numbers[i].empty()) checks[call.places[i]].awaited.emplace_back(call.id, std::move(numbers[i]));
  }
  next_parent_ = name == calls.by_parent().end() ? std::nullopt : std::optional(name->first.first);
  if (next_parent_) sweep_timer_.within(kCheckAgainMs);
  send(std::move(checks));
}

// If the children's queue is gone, the parent's add tells its handler so.
void CallChecks::send(Checks checks) {
  for (auto& [place, check] : checks) {
    const auto target = log_of_queue(shard_.cluster(), place);
    if (!target) {
      wake_parents(std::views::keys(check.awaited) | std::ranges::to<std::vector>());
      continue;
    }
    check.partition = *target;
    ask_leader(shard_, std::move(check),
               [this, lead = log_.lifetime()](CallResult<CheckChildrenCall> answer) {
                 if (answer && !lead.expired()) wake_parents(std::move(answer->incomplete));
               });
  }
}

void CallChecks::wake_parents(std::vector<CallId> calls) {
  if (calls.empty()) return;
  log_.defer([this, lacking = std::move(calls)](bool may) {
    for (const CallId& id : lacking) {
      if (!may || log_.is_astray()) return;
      const partition::Call* call = host_.partition().calls().find(id);
      if (call != nullptr && is_awaited_call(host_.partition(), call->parent, call->key()))
        keeper_.propose({.job = call->parent, .wakes = true}, nullptr);
    }
  });
}

}  // namespace kontiki::broker
