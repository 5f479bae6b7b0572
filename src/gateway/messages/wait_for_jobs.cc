// POST /queues/{queue}/wait answers when one of the named jobs has ended. The partition's leader keeps the wait, so any broker
// serves it.
#include "gateway/messages/handlers.h"
#include "gateway/messages/verdicts.h"
#include "kafka_client/jobs/job_ends.h"
#include "kafka_client/jobs/job_json.h"
#include "kafka_client/jobs/job_tries.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

namespace kontiki::gateway {
namespace {

using kafka::AwaitJobsRequest;

constexpr std::size_t kEndedJobsBytes = 4U << 20;

Outcome<AwaitJobsRequest> wait_asked_by(const Call& call) {
  const auto wait_ms = duration_parameter(call, "wait", AwaitJobsRequest::kTimeoutMsMax);
  if (!wait_ms) return unexpected(wait_ms.error());
  std::string error;
  const JsonFields fields(call.fields, error);
  AwaitJobsRequest request{.topic = call.arguments[0],
                           .partition = static_cast<std::int32_t>(fields.number("partition", 0, INT32_MAX)),
                           .watch = std::string(fields.has("watch") ? fields.text("watch") : ""),
                           .timeout_ms = wait_ms->value_or(AwaitJobsRequest::kTimeoutMsMax)};
  if (request.watch.size() > AwaitJobsRequest::kWatchBytesMax)
    fields.reject("watch", fmt::format("a text of up to {} bytes", AwaitJobsRequest::kWatchBytesMax));
  const json::array& offsets = fields.array("offsets");
  const auto is_offset = [](const json::value& one) { return one.is_int64() && one.get_int64() >= 0; };
  if (offsets.size() > AwaitJobsRequest::kJobsMax || !std::ranges::all_of(offsets, is_offset))
    fields.reject("offsets",
                  fmt::format("an array of up to {} whole numbers from 0 on", AwaitJobsRequest::kJobsMax));
  if (const auto sound = check_body(error); !sound) return unexpected(sound.error());
  for (const json::value& offset : offsets) request.offsets.push_back(offset.get_int64());
  return request;
}

// It usually sends no request, unlike find_queue().
Task<kafka_client::Queue> queue_to_await(Client& client, const std::string& name) {
  AppliedTopic applied = co_await applied_topic(client, name);
  if (!applied.settings || !applied.settings->queue.rules) {
    // This tells a missing queue from a missing right.
    co_await kafka_client::find_queue(client, name);
    applied = co_await applied_topic(client, name);
  }
  const TopicRef topic = co_await client.topic(name);
  if (!applied.settings || !applied.settings->queue.rules)
    co_await refuse(Code::kUnavailable, fmt::format("The queue '{}' is being changed. Try again.", name));
  kafka_client::Queue queue{name, static_cast<std::int32_t>(topic->partitions.size()),
                            *applied.settings->queue.rules};
  co_return queue;
}

Answer answer_with_ends(const kafka_client::Queue& queue, std::int32_t partition,
                        kafka::AwaitJobsResponse& ends, std::int64_t now_ms) {
  json::array jobs;
  for (kafka::ListJobsResponse::Job& facts : ends.jobs) {
    const kafka_client::JobPlace place{partition, facts.offset};
    kafka_client::QueueJob job{place, std::move(facts)};
    job.history = kafka_client::history_of(job.facts);
    jobs.push_back(kafka_client::job_json(queue, job, now_ms));
  }
  json::object shown;
  shown["jobs"] = std::move(jobs);
  shown["look_up"] = json::array(ends.look_up.begin(), ends.look_up.end());
  return {json::value(std::move(shown))};
}

Task<Answer> wait_for_jobs(Call& call) {
  const AwaitJobsRequest request = co_await wait_asked_by(call);
  call.release_body();
  // The other half stays free for adds and workers.
  const std::size_t requests_max = call.services.options.requests_max / 2;
  if (call.services.commons->requests > requests_max)
    co_await refuse(
        Code::kTooMany,
        fmt::format(
            "This broker begins no wait while it serves {} HTTP requests. Look the jobs up, or use another broker.",
            requests_max));
  const kafka_client::Queue queue = co_await queue_to_await(*call.client, request.topic);
  const kafka_client::JobName first{.place = {request.partition, 0}};
  co_await kafka_client::check_job_name(queue, first);
  co_await call.hold_for_answer(kEndedJobsBytes);
  // The request needs no memory for its answer while it waits.
  call.count_answer(0);
  const auto waiting = kafka_client::await_jobs(*call.client, request);
  kafka::AwaitJobsResponse ends = co_await waiting;
  co_return answer_with_ends(queue, request.partition, ends, call.services.loop.clock.wall_ms());
}

}  // namespace

void add_waiting_route(Routes& routes) {
  routes.add({"POST", "/queues/{}/wait", Effect::kReads, "wait", wait_for_jobs, true, false,
              "partition offsets watch"});
}

}  // namespace kontiki::gateway
