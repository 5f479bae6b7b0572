// CallChildren (API key 32090) and DescribeCalls (32091): the children of one job. Both are asked of the partition's
// leader. See docs/design/steps.md.

#include "kafka/messages/job_calls.h"

#include "base/printable.h"
#include "broker/api/queues/step_request.h"
#include "broker/queue/children/call_outcomes.h"
#include "broker/queue/share_host.h"
#include "broker/replicas/log_walk.h"
#include "broker/replicas/partition_host.h"
#include "model/call_contents.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using CallsDescribed = std::move_only_function<void(kafka::DescribeCallsResponse)>;

std::optional<StepRefusal> mistake_in_call(const kafka::CallChildrenRequest& request) {
  if (!is_job_offset(request.offset) || request.delivery_count <= 0 || !is_taker(request.member_id))
    return invalid_step("the request names no delivery of a job");
  if (request.name.empty() || request.name.size() > kStepNameBytesMax)
    return invalid_step(fmt::format("the name of a call needs 1 to {} bytes, and this one has {}",
                                    kStepNameBytesMax, request.name.size()));
  if (request.wait_ms < -1 || request.wait_ms > kStepWaitMsMax)
    return invalid_step("its timeout must be from 0 to 366 days");
  if (request.children.size() > kCallChildrenMax)
    return StepRefusal{
        ErrorCode::kMessageTooLarge,
        fmt::format("a call has at most {} children, and '{}' has {}: let some children call the others",
                    kCallChildrenMax, printable(request.name), request.children.size())};
  if (request.digest.size() > kCallDigestBytesMax || request.contents.size() > kCallContentsBytesMax)
    return invalid_step(
        fmt::format("the digest of a call has at most {} bytes, and the hashes of its children {}",
                    kCallDigestBytesMax, kCallContentsBytesMax));
  const auto is_place = [](const auto& place) { return QueuePlace{place.queue, place.partition}.is_valid(); };
  const auto has_place = [&](const auto& child) {
    return child.place >= 0 && child.place < std::ssize(request.places);
  };
  if (request.places.size() > kCallChildrenMax || !std::ranges::all_of(request.places, is_place) ||
      !std::ranges::all_of(request.children, has_place))
    return invalid_step("each child needs the name of a queue, and a partition");
  return std::nullopt;
}

void answer_call_children(ShardContext& at, LogId partition, kafka::CallChildrenRequest request,
                          std::int64_t deadline_us, CallRequests::Called done) {
  PartitionHost* host = at.host(partition);
  if (host == nullptr || !host->serves()) return done({ErrorCode::kNotLeaderOrFollower});
  host->share()->call_requests().call(std::move(request), deadline_us, std::move(done));
}

// `steps` are the job's steps of the kind kCall.
kafka::DescribeCallsResponse described_calls(const partition::Partition& state,
                                             const kafka::DescribeCallsRequest& request,
                                             const JobSteps& steps) {
  kafka::DescribeCallsResponse response;
  const Offset job(request.offset);
  if (const auto child = state.children().child_at(job); child && !child->family.is_orphaned)
    response.header = encode_call_header({child->call, child->row.number, false, child->family.origin});
  const auto& names = state.calls().by_parent();
  for (auto name = names.lower_bound({job, 0}); name != names.end() && name->first.first == job; ++name) {
    const partition::Call& call = *state.calls().find(name->second);
    const CallOutcome outcome = merge_outcome(call, outcome_in(steps, call.key())).outcome;
    response.calls.push_back({call.id, call.name, call.ends_ms, encode_call_outcome(outcome)});
  }
  if (const partition::Children::Family* family = state.children().family(request.call_id))
    for (const partition::Children::Row& row : family->rows)
      response.children.push_back({row.number, row.job.value});
  return response;
}

void describe_calls(PartitionHost& host, const kafka::DescribeCallsRequest& request, std::int64_t deadline_us,
                    CallsDescribed done) {
  const Offset job(request.offset);
  const auto& names = host.partition().calls().by_parent();
  std::vector<StepKey> keys;
  for (auto name = names.lower_bound({job, 0}); name != names.end() && name->first.first == job; ++name)
    keys.push_back(name->first.second);
  if (keys.empty()) return done(described_calls(host.partition(), request, {}));
  host.share()->steps().decide(
      job, std::move(keys), deadline_us,
      [&host, request, answer_to = std::move(done)](ErrorCode error, const ReadSteps& read) mutable {
        if (error != ErrorCode::kNone) return answer_to({error});
        answer_to(described_calls(host.partition(), request, read.steps));
      });
}

void answer_describe_calls(ShardContext& at, LogId partition, kafka::DescribeCallsRequest request,
                           std::int64_t deadline_us, CallsDescribed done) {
  with_confirmed_lead(
      at, partition,
      [deadline_us, asked = std::move(request), answer_to = std::move(done)](PartitionHost* host) mutable {
        if (host == nullptr) return answer_to({ErrorCode::kNotLeaderOrFollower});
        describe_calls(*host, asked, deadline_us, std::move(answer_to));
      });
}

}  // namespace

void handle(const RequestContext& context, kafka::CallChildrenRequest request,
            Respond<kafka::CallChildrenResponse> respond) {
  static_assert(metadata::kLevelOfChildJobs == metadata::kLevelOfSteps);
  auto refusal = refusal_of_queue(context.shard.cluster(), request.topic, true);
  if (!refusal) refusal = mistake_in_call(request);
  serve_steps(context, std::move(refusal), std::move(request), std::move(respond), answer_call_children);
}

void handle(const RequestContext& context, kafka::DescribeCallsRequest request,
            Respond<kafka::DescribeCallsResponse> respond) {
  auto refusal = refusal_of_queue(context.shard.cluster(), request.topic, false);
  if (!refusal && request.offset != -1 && !is_job_offset(request.offset))
    refusal = invalid_step("give the offset of a job, or -1");
  serve_steps(context, std::move(refusal), std::move(request), std::move(respond), answer_describe_calls);
}

}  // namespace kontiki::broker
