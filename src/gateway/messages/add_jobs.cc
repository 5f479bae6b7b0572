// POST /queues/{queue}/add: stores jobs in a queue. A caller may repeat the request if its jobs have tokens.
// POST /topics/{topic}/publish does the same with events, in any topic.
#include "gateway/messages/first_use.h"
#include "gateway/messages/grown_queues.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/job_to_add.h"
#include "gateway/messages/screening.h"

#include <boost/json/monotonic_resource.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kAddedJobsMax = 1000;
// A flow is stored whole only if it comes in one request.
constexpr std::size_t kAddedJobsOfFlowsMax = 10'000;
constexpr std::array<std::string_view, 2> kAddFields = {"jobs", "dry_run"};
constexpr auto kAddedJobFields = std::to_array<std::string_view>(
    {"value", "key", "id", "unique_id", "delay", "token", "priority", "headers", "ttl", "batch", "after",
     "when", "may_be_empty", "keeps_place"});

// The topic is no queue.
std::optional<std::string> objection_to_event(const JobToAdd& event, const metadata::TopicSettings& topic,
                                              std::int64_t now_ms) {
  if (event.token.empty()) return "needs a token, which is a new random text";
  if (event.priority || !event.delay.ms.empty() || !event.ttl_ms.empty())
    return "has a priority, a delay or a ttl, which need a queue";
  return objection_to_fields(topic, event.key.has_value(), now_ms, now_ms);
}

Outcome<> pack_job(const JobToAdd& job, std::size_t place, const QueueToWrite& queue, std::int64_t now_ms,
                   Producer& producer) {
  if (!queue.settings->queue.rules)
    if (const auto objection = objection_to_event(job, *queue.settings, now_ms))
      return refuse(Code::kBadRequest, fmt::format("Event {} {}.", place, *objection));
  if (const auto objection = objection_to_options(job, queue))
    return refuse(Code::kBadRequest, fmt::format("Job {} is refused, because {}.", place, *objection));
  // The queue would refuse this job only after it has stored the record batches before it.
  if (job.key && job.keeps_place && job.batches.after && queue.settings->queue.rules->is_ordered)
    return refuse(Code::kBadRequest, fmt::format("Job {} is refused: {}.", place, kMistakeOfKeyedFollower));
  const auto added = add_by_token(producer, queue, job.token, std::nullopt, now_ms, job.key, job.value);
  if (!added) return unexpected(added.error());
  NewRecord& record = **added;
  add_option_headers(job, record);
  if (!job.token.empty())
    add_token(job.token, queue, record);
  else
    for_each_feature(job, [&](metadata::QueueFeature feature) { ask_for_feature(queue, feature, record); });
  const auto too_large = queue.settings ? objection_to_size(*queue.settings, record) : std::nullopt;
  if (!too_large) return {};
  return refuse(Code::kTooLarge,
                fmt::format("Job {} {}. No job of the request is stored.", place, *too_large));
}

// Call::json_body() would refuse long values.
Outcome<> visit_jobs_to_add(std::string_view body, const QueueToWrite& queue, bool& is_dry_run,
                            const auto& visit) {
  json::monotonic_resource memory(2 * body.size());
  const auto parsed = records::parse_json(body, &memory);
  if (!parsed) return check_body(parsed.error());
  std::string error;
  const JsonFields fields = only_fields(*parsed, kAddFields, error);
  is_dry_run = fields.flag("dry_run");
  const json::array& jobs = fields.array("jobs");
  const auto is_in_batch = [](const json::value& job) {
    const json::object* given = job.if_object();
    return given != nullptr && (given->contains("batch") || given->contains("after"));
  };
  const auto& rules = queue.settings->queue.rules;
  const auto takes_more = [&] {
    return rules && (rules->has_batches || std::ranges::any_of(jobs, is_in_batch));
  };
  if (jobs.empty() || jobs.size() > kAddedJobsOfFlowsMax || (jobs.size() > kAddedJobsMax && !takes_more()))
    fields.reject("jobs", fmt::format("an array of 1 to {} jobs, or to {} in a queue with batches",
                                      kAddedJobsMax, kAddedJobsOfFlowsMax));
  if (!error.empty()) return check_body(error);
  for (std::size_t place = 0; place < jobs.size(); ++place) {
    const JobToAdd job = job_to_add(only_fields(jobs[place], kAddedJobFields, error), error);
    if (!error.empty()) return check_body(fmt::format("in job {}, {}", place, error));
    if (auto visited = visit(job, place); !visited) return visited;
  }
  return {};
}

Outcome<> pack_jobs(std::string_view body, const QueueToWrite& queue, std::int64_t now_ms, Producer& producer,
                    bool& is_dry_run) {
  return visit_jobs_to_add(body, queue, is_dry_run, [&](const JobToAdd& job, std::size_t place) {
    return pack_job(job, place, queue, now_ms, producer);
  });
}

Outcome<> list_tokens(std::string_view body, const QueueToWrite& queue, std::vector<std::string>& tokens) {
  bool is_dry_run = false;
  return visit_jobs_to_add(body, queue, is_dry_run, [&](const JobToAdd& job, std::size_t) {
    if (!job.token.empty()) tokens.emplace_back(job.token);
    return Outcome<>();
  });
}

// The status 400 promises that no job is stored, so a failure that may pass comes first.
Outcome<std::string> report_of_adding(const std::vector<Outcome<Producer::Written>>& outcomes) {
  std::optional<Problem> refusal;
  if (const auto cause = kafka_client::cause_of_failure(outcomes)) {
    refusal = outcomes[*cause].error();
    if (refusal->error == kafka::ErrorCode::kInvalidRecord)
      refusal->message = fmt::format("Job {} is refused. {}", *cause, refusal->message);
  }
  std::size_t stored = 0;
  std::string text = R"({"jobs":[)";
  for (const auto& one : outcomes) {
    if (!one && one.error().code == Code::kUnavailable) refusal = one.error();
    if (!one) continue;
    if (one->offset < 0)
      return refuse(Code::kUnavailable,
                    "A change of the leader has lost the answer. Send the request again.");
    ++stored;
    fmt::format_to(std::back_inserter(text), R"({{"partition":{},"offset":{},"is_repeat":{}}},)",
                   one->partition, one->offset, one->is_repeat);
  }
  if (refusal && stored > 0)
    return refuse(
        Code::kUnavailable,
        fmt::format("{} The queue has {} of the {} jobs. Send the request again with the same tokens.",
                    refusal->message, stored, outcomes.size()));
  if (refusal && refusal->error == kafka::ErrorCode::kInvalidPartitions) refusal->code = Code::kUnavailable;
  if (refusal) return unexpected(std::move(*refusal));
  text.back() = ']';
  return text + "}";
}

Task<Answer> add_jobs(Call& call, AddTarget target, std::size_t turn, GrownQueues& grown) {
  const Slice body = co_await call.uncounted_body();
  co_await call.hold_for_all_values(body);
  QueueToWrite queue = co_await queue_to_write(*call.client, call.arguments[0], target);
  if (queue.must_find_tokens(grown)) {
    std::vector<std::string> tokens;
    const Task<> listing =
        call.work_on_body(body.size(), [&] { return list_tokens(body.text(), queue, tokens); });
    co_await listing;
    queue.stored = co_await grown.find(*call.client, queue.topic, queue.partitioner_changes, tokens);
  }
  const std::int64_t now_ms = call.services.loop.clock.wall_ms();
  Producer producer(*call.client, queue.topic, turn);
  Producer::Options options;
  // A follower must not be stored without the members before it.
  options.leaves_no_gap = true;
  producer.set_options(options);
  producer.expect(body.size() + body.size() / 4);
  bool is_dry_run = false;
  const Task<> packing = call.work_on_body(
      body.size(), [&] { return pack_jobs(body.text(), queue, now_ms, producer, is_dry_run); });
  co_await packing;
  if (is_dry_run) co_return Answer::of_text(std::string(R"({"jobs":[]})"));
  const auto outcomes = co_await producer.send(*call.client);
  std::string report = co_await report_of_adding(outcomes);
  co_return Answer::of_text(std::move(report));
}

}  // namespace

void add_adding_route(Routes& routes) {
  const auto adding = [](AddTarget target) {
    return [target, turn = std::size_t{0}, grown = GrownQueues()](Call& call) mutable {
      return add_jobs(call, target, turn++, grown);
    };
  };
  routes.add({"POST", "/queues/{}/add", Effect::kMessages, "", adding(AddTarget::kQueue)});
  routes.add({"POST", "/topics/{}/publish", Effect::kMessages, "", adding(AddTarget::kAnyTopic)});
}

}  // namespace kontiki::gateway
