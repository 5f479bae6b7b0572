#include "broker/queue/children/call_requests.h"

#include "base/printable.h"
#include "broker/queue/children/call_outcomes.h"
#include "broker/replicas/partition_host.h"
#include "broker/replicas/state_budget.h"
#include "broker/shard/shard_context.h"
#include "metadata/queues.h"
#include "metadata/settings/queue_configs.h"
#include "model/call_contents.h"
#include "share/index/job_index.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;

partition::Call call_asked_by(const kafka::CallChildrenRequest& request) {
  partition::Call call{.parent = Offset(request.offset), .name = request.name};
  for (const auto& place : request.places) call.places.push_back({place.queue, place.partition});
  call.children.reserve(request.children.size());
  for (const auto& child : request.children)
    call.children.push_back({static_cast<std::uint16_t>(child.place)});
  return call;
}

kafka::CallChildrenResponse refusal_of_changed_call(const partition::Call& asked, std::size_t saved) {
  return {
      ErrorCode::kDuplicateResource,
      fmt::format(
          "the job has made this call with {} children, and now names {}: make the same call in "
          "each delivery, or give it another name",
          saved, saved == asked.children.size() ? "other queues" : fmt::format("{}", asked.children.size()))};
}

kafka::CallChildrenResponse refusal_of_contents(CallMismatch mismatch) {
  return {
      ErrorCode::kDuplicateResource,
      fmt::format(
          "it {}: make the list of children in a step, so that each delivery gets the same",
          mismatch == CallMismatch::kOtherCount ? "had another number of children before"
          : mismatch == CallMismatch::kOtherChildren
              ? "had other children before"
              : "has children that differ only in values that have changed, so their results cannot be told apart")};
}

// The result is empty if the request has the saved order.
Result<std::vector<std::int32_t>, CallMismatch> indexes_of_saved_children(
    const JobStep& step, const kafka::CallChildrenRequest& request) {
  const bool has_same_digest = !step.digest.empty() && step.digest == request.digest;
  if (has_same_digest || step.contents.empty() || request.contents.empty())
    return std::vector<std::int32_t>();
  const auto saved = decode_call_contents(step.contents.bytes()),
             asked = decode_call_contents(request.contents.bytes());
  if (!saved || !asked || asked->children != request.children.size())
    return unexpected(CallMismatch::kOtherChildren);
  auto indexes = match_children(*saved, *asked);
  if (indexes && std::ranges::is_sorted(*indexes)) indexes->clear();
  return indexes;
}

bool is_ordered_queue(const metadata::Cluster& cluster, const std::string& name) {
  const metadata::Topic* queue = metadata::queue_named(cluster, name);
  const auto rules = queue == nullptr ? std::nullopt : metadata::queue_rules(queue->configs);
  return rules && rules->is_ordered;
}

}  // namespace

void CallRequests::call(kafka::CallChildrenRequest request, std::int64_t deadline_us, Called done) {
  const Offset job(request.offset);
  const StepKey key = key_of_step(StepKind::kCall, request.name);
  keeper_.decide(job, {key}, deadline_us,
                 [this, deadline_us, asked = std::move(request), answer_to = std::move(done)](
                     ErrorCode error, const ReadSteps& read) mutable {
                   if (error != ErrorCode::kNone) return answer_to({error});
                   call_now(std::move(asked), read, deadline_us, std::move(answer_to));
                 });
}

// A read of all steps refuses a worker without the lock, and makes a dead letter of a job that has lost a step.
void CallRequests::refuse_as_a_save(const kafka::CallChildrenRequest& request, std::int64_t deadline_us,
                                    Called done) {
  step_requests_.save(
      {request.topic, request.partition, request.offset, request.delivery_count, request.member_id},
      deadline_us, [answer_to = std::move(done)](kafka::SaveStepsResponse refusal) mutable {
        if (refusal.error_code == ErrorCode::kNone) return answer_to({ErrorCode::kRequestTimedOut});
        answer_to({refusal.error_code, std::move(refusal.error_message)});
      });
}

void CallRequests::call_now(kafka::CallChildrenRequest request, const ReadSteps& read,
                            std::int64_t deadline_us, Called done) {
  const Offset job(request.offset);
  if (!keeper_.holds({job, request.delivery_count, request.member_id}) || read.lost > 0 ||
      host_.partition().children().awaits_steps(job))
    return refuse_as_a_save(request, deadline_us, std::move(done));
  if (read.steps.empty() || read.steps.front().is_forgotten())
    return call_in_order(request,
                         {.kind = StepKind::kCall,
                          .state = StepState::kOpen,
                          .name = request.name,
                          .at_ms = std::max<std::int64_t>(shard_.clock().wall_ms(), 0),
                          .digest = request.digest,
                          .contents = request.contents},
                         true, std::move(done));
  const JobStep& step = read.steps.front();
  if (step.kind != StepKind::kCall || step.name != request.name)
    return done(
        {ErrorCode::kDuplicateResource,
         fmt::format("the job has saved '{}' as a step or a sleep, so it cannot be a call now: give it "
                     "another name",
                     printable(step.name))});
  auto indexes = indexes_of_saved_children(step, request);
  if (!indexes) return done(refusal_of_contents(indexes.error()));
  if (!indexes->empty()) {
    auto given = std::exchange(request.children, {});
    for (const std::int32_t index : *indexes)
      request.children.push_back(std::move(given[static_cast<std::size_t>(index)]));
  }
  call_in_order(request, step, false,
                [order = std::move(*indexes),
                 answer_to = std::move(done)](kafka::CallChildrenResponse response) mutable {
                  response.indexes = std::move(order);
                  answer_to(std::move(response));
                });
}

void CallRequests::call_in_order(const kafka::CallChildrenRequest& request, JobStep step, bool is_new,
                                 Called done) {
  partition::Call call = call_asked_by(request);
  if (step.is_open() && host_.partition().calls().find(call.parent, call.key()) != nullptr)
    return done(answer_for(call, std::move(step)));
  const auto earlier = decode_call_outcome(step.value);
  if (earlier && !has_same_queues(call, *earlier))
    return done(refusal_of_changed_call(call, earlier->children.size()));
  if (!step.is_open()) return done({.steps = encode_steps({std::move(step)})});

  const bool gets_timeout = step.ends_ms == 0 && request.wait_ms >= 0;
  if (gets_timeout) step.ends_ms = std::max<std::int64_t>(shard_.clock().wall_ms(), 0) + 1 + request.wait_ms;
  call.ends_ms = step.ends_ms;
  auto refusal = place_in_pipeline(request, call);
  if (!refusal) refusal = lack_of_room(call, step);
  if (refusal) return done({refusal->error, std::move(refusal->message)});
  // A refused worker would keep its slot, while the children that could make room wait behind the parent.
  const bool has_timed_out = call.ends_ms != 0 && call.ends_ms <= shard_.clock().due_ms();
  if (!call.children.empty() && !has_timed_out && !keeper_.has_room_for_call(call.parent))
    return answer_with_step(call.parent, std::move(step), is_new || gets_timeout, std::move(done));
  if (earlier) continue_call(call, *earlier);
  open(std::move(call), std::move(step), is_new || gets_timeout, std::move(done));
}

// A waiting job keeps its key. A child behind that key, or behind a job that waits for that key, would never run.
std::optional<StepRefusal> CallRequests::place_in_pipeline(const kafka::CallChildrenRequest& request,
                                                           partition::Call& call) const {
  const auto invalid = [](std::string why) {
    return StepRefusal{ErrorCode::kInvalidRequest, std::move(why)};
  };
  if (const auto child = host_.partition().children().child_at(call.parent)) {
    if (child->family.origin.depth >= kChildDepthMax && !call.children.empty())
      return invalid(fmt::format("child jobs may be nested {} deep, and this job is that deep already",
                                 int{kChildDepthMax}));
    call.depth = static_cast<std::uint8_t>(child->family.origin.depth + 1);
    call.holds_key = child->family.origin.holds_key;
  }
  const std::string& queue = host_.name().topic;
  const share::JobIndex* index = log_.index(queue);
  share::KeyHash own_key = 0;
  if (host_.queue_settings().rules && host_.queue_settings().rules->is_ordered) {
    const auto key = index == nullptr ? std::nullopt : index->key_at(call.parent);
    if (!key) return StepRefusal{ErrorCode::kRequestTimedOut};
    own_key = index->keeps_order(*key) ? *key : 0;
  }
  call.holds_key |= own_key != 0;
  if (!call.holds_key) return std::nullopt;

  std::vector<bool> is_ordered;
  for (const QueuePlace& place : call.places)
    is_ordered.push_back(is_ordered_queue(shard_.cluster(), place.queue));
  for (std::size_t i = 0; i < call.children.size(); ++i) {
    const std::optional<Slice>& key = request.children[i].key;
    const std::uint16_t place = call.children[i].place;
    if (!key || !is_ordered[place]) continue;
    if (own_key != 0 && call.places[place].queue == queue &&
        share::hash_of_key(key->text(), index->order().seed) == own_key)
      return invalid(
          fmt::format("child {} has the queue and the key of its parent, so it would wait behind the "
                      "parent for ever: give it another key or queue",
                      i));
    if (call.ends_ms == 0)
      return invalid(
          fmt::format("child {} has a key in the ordered queue '{}', and this job or an ancestor holds an "
                      "ordered key, so they could wait for each other for ever: give the call a timeout",
                      i, call.places[place].queue));
  }
  return std::nullopt;
}

// The step must have room for the children's ends, even without any result.
std::optional<StepRefusal> CallRequests::lack_of_room(const partition::Call& call, JobStep step) const {
  if (step.value.empty()) step.value = encode_call_outcome(merge_outcome(call, std::nullopt).outcome);
  return keeper_.refusal_of(call.parent, {std::move(step)});
}

void CallRequests::answer_with_step(Offset job, JobStep step, bool saves_step, Called done) {
  Slice told = encode_steps({step});
  if (!saves_step) return done({.steps = std::move(told)});
  keeper_.propose({.job = job, .steps = {std::move(step)}},
                  [steps = std::move(told), answer_to = std::move(done)](ErrorCode error) mutable {
                    answer_to({error, {}, error == ErrorCode::kNone ? std::move(steps) : Slice()});
                  });
}

// If only the step is committed, the worker repeats its request, and that opens the call.
void CallRequests::open(partition::Call call, JobStep step, bool saves_step, Called done) {
  const Offset job = call.parent;
  if (call.children.empty()) {
    step.state = StepState::kDone;
    step.value = encode_call_outcome({});
    return answer_with_step(job, std::move(step), true, std::move(done));
  }
  if (saves_step) keeper_.propose({.job = job, .steps = {step}}, nullptr);
  if (log_.is_astray()) return done({ErrorCode::kNotLeaderOrFollower});
  call.id = Uuid::random(shard_.prng());
  Slice command = partition::encode(partition::OpenCall{host_.name().topic, call});
  log_.propose(std::move(command), {},
               [this, asked = std::move(call), saved = std::move(step),
                answer_to = std::move(done)](ErrorCode error) mutable {
                 answer_to(error == ErrorCode::kNone ? answer_for(asked, std::move(saved))
                                                     : kafka::CallChildrenResponse{error});
               });
}

kafka::CallChildrenResponse CallRequests::answer_for(const partition::Call& asked, JobStep step) const {
  // The parent has ended meanwhile, or the call has. The repeated request tells which.
  const partition::Call* call = host_.partition().calls().find(asked.parent, asked.key());
  if (call == nullptr) return {ErrorCode::kRequestTimedOut};
  if (!has_same_queues(asked, *call)) return refusal_of_changed_call(asked, call->children.size());
  step.value = {};
  step.contents = {};
  kafka::CallChildrenResponse response{.steps = encode_steps({std::move(step)})};
  if (call->ends_ms != 0 && call->ends_ms <= shard_.clock().due_ms()) return response;
  CallHeader header{
      .call = call->id,
      .origin = {{host_.name().topic, host_.name().partition}, call->parent, call->depth, call->holds_key}};
  for (std::size_t i = 0; i < call->children.size(); ++i) {
    const partition::Call::Child& child = call->children[i];
    if (child.end != ChildEnd::kUnfinished) continue;
    header.number = static_cast<std::uint16_t>(i);
    header.resumes = child.resumes;
    response.unfinished.push_back(
        {header.number, call->places[child.place].partition, encode_call_header(header)});
  }
  return response;
}

}  // namespace kontiki::broker
