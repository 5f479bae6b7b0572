// POST /queues/{queue}/add: stores jobs in a queue. A caller may repeat the request if its jobs have tokens.
// POST /topics/{topic}/publish does the same with events, in any topic.
#include "base/bytes_io.h"
#include "base/utf8.h"
#include "gateway/messages/delay.h"
#include "gateway/messages/first_use.h"
#include "gateway/messages/grown_queues.h"
#include "gateway/messages/handlers.h"
#include "gateway/messages/screening.h"
#include "kafka/job_headers.h"
#include "kafka/partitioner.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "kafka_client/jobs/queues.h"
#include "metadata/settings/key_partitioner.h"
#include "model/priority.h"
#include "model/time_headers.h"

#include <boost/json/monotonic_resource.hpp>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <iterator>
#include <span>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kAddedJobsMax = 1000;
// A flow is stored whole only if it comes in one request.
constexpr std::size_t kAddedJobsOfFlowsMax = 10'000;
constexpr std::size_t kJobIdBytesMax = 1024;  // an id has to fit into the URL that finds its job
constexpr std::size_t kJobHeadersMax = 64;
constexpr std::size_t kJobHeaderNameBytesMax = 255;
constexpr std::size_t kJobHeadersBytesMax = 16u << 10;  // all names and values
constexpr std::array<std::string_view, 2> kAddFields = {"jobs", "dry_run"};
constexpr auto kAddedJobFields = std::to_array<std::string_view>(
    {"value", "key", "id", "unique_id", "delay", "token", "priority", "headers", "ttl", "batch", "after",
     "when", "may_be_empty", "keeps_place"});

enum class AddTarget : std::uint8_t { kQueue, kAnyTopic };

struct JobToAdd {
  std::string_view value = {};
  std::optional<std::string_view> key = {};
  std::string_view id = {};  // this and the next two are empty if the job has none
  std::string_view unique_id = {};
  std::string_view token = {};
  Delay delay = {};
  std::string ttl_ms = {};
  std::optional<Priority> priority = {};
  std::vector<RecordHeader> headers = {};
  JobBatchFields batches = {};
  bool keeps_place = true;
};

struct QueueToWrite : TopicToWrite {
  bool may_have_grown = false;
  std::uint32_t partitioner_changes = 0;
  PartitionsOfTokens stored = {};  // those of this request, while a growth has not settled
};

JsonFields only_fields(const json::value& value, std::span<const std::string_view> known,
                       std::string& error) {
  if (const json::object* object = value.if_object())
    for (const auto& field : *object) {
      const std::string_view name(field.key().data(), field.key().size());
      if (error.empty() && std::ranges::find(known, name) == known.end())
        error = fmt::format("the field \"{}\" is unknown; the fields are: {}", short_text(name, 100),
                            fmt::join(known, ", "));
    }
  return {value, error};
}

std::vector<RecordHeader> headers_to_add(const JsonFields& fields, std::string& error) {
  const json::object* given = fields.field("headers").if_object();
  const auto is_text = [](const auto& header) { return header.value().is_string(); };
  if (given == nullptr || given->size() > kJobHeadersMax || !std::ranges::all_of(*given, is_text)) {
    fields.reject("headers", fmt::format("an object of up to {} strings", kJobHeadersMax));
    return {};
  }
  std::vector<RecordHeader> headers;
  std::size_t bytes = 0;
  for (const auto& header : *given) {
    const std::string_view name = header.key(), value = header.value().get_string();
    if (name.empty() || name.size() > kJobHeaderNameBytesMax)
      fields.reject("headers",
                    fmt::format("an object whose names have 1 to {} bytes", kJobHeaderNameBytesMax));
    if (error.empty() && (name == kTtlHeader || name.starts_with("x-opt-") || name.starts_with("__") ||
                          name.starts_with("kafka_")))
      error = fmt::format(
          "the header \"{}\" needs another name: the broker reserves ttl, x-opt-*, __* and kafka_*",
          short_text(name, 100));
    bytes += name.size() + value.size();
    headers.push_back({name, as_bytes(value)});
  }
  if (bytes > kJobHeadersBytesMax)
    fields.reject("headers", fmt::format("at most {} bytes of names and values", kJobHeadersBytesMax));
  return headers;
}

// Returns the digits for the header, or nothing if the field is missing.
std::string milliseconds_to_add(const JsonFields& fields, std::string_view name, std::string_view header,
                                std::string& error) {
  if (!fields.has(name)) return {};
  const json::string* text = fields.field(name).if_string();
  auto time = delay_in(text == nullptr ? std::string() : std::string(text->data(), text->size()));
  if (!time) {
    fields.reject(name, "a time with its unit, such as \"500ms\" or \"10m\"");
    return {};
  }
  if (const auto mistake = mistake_in_time({header, as_bytes(time->ms)}, true); mistake && error.empty())
    error = *mistake;
  return std::move(time->ms);
}

JobToAdd job_to_add(const json::value& value, std::string& error) {
  const JsonFields fields = only_fields(value, kAddedJobFields, error);
  const auto id_in = [&fields](std::string_view name) {
    if (!fields.has(name)) return std::string_view();
    const std::string_view text = fields.text(name);
    if (text.empty() || text.size() > kJobIdBytesMax)
      fields.reject(name, fmt::format("a string of 1 to {} bytes", kJobIdBytesMax));
    return text;
  };
  JobToAdd job{.value = fields.text("value"),
               .id = id_in("id"),
               .unique_id = id_in("unique_id"),
               .token = id_in("token")};
  if (fields.has("key")) job.key = fields.text("key");
  if (fields.has("headers")) job.headers = headers_to_add(fields, error);
  if (fields.has("priority")) {
    if (const json::string* level = fields.field("priority").if_string())
      job.priority = parse_priority(*level);
    if (!job.priority) fields.reject("priority", kPriorityForms);
  }
  job.delay.ms = milliseconds_to_add(fields, "delay", kDeliveryDelayHeader, error);
  job.ttl_ms = milliseconds_to_add(fields, "ttl", kTtlHeader, error);
  if (fields.has("keeps_place")) job.keeps_place = fields.flag("keeps_place");
  if (job.ttl_ms == "0") fields.reject("ttl", "at least 1ms");
  if (fields.has("batch")) job.batches.batch = fields.text("batch");
  if (fields.has("after")) job.batches.after = fields.text("after");
  if (fields.has("when")) job.batches.when = fields.text("when");
  job.batches.may_be_empty = fields.flag("may_be_empty") && job.batches.after;
  if (error.empty() && !job.batches.is_empty())
    error = job.batches.mistake(!job.delay.ms.empty()).value_or("");
  return job;
}

// The topic is no queue.
std::optional<std::string> objection_to_event(const JobToAdd& event, const metadata::TopicSettings& topic,
                                              std::int64_t now_ms) {
  if (event.token.empty()) return "needs a token, which is a new random text";
  if (event.priority || !event.delay.ms.empty() || !event.ttl_ms.empty())
    return "has a priority, a delay or a ttl, which need a queue";
  return objection_to_fields(topic, event.key.has_value(), now_ms, now_ms);
}

// Every broker has to send a repeat to the partition that knows its token.
std::optional<std::int64_t> partition_of_token(const JobToAdd& job, std::size_t partitions) {
  if (job.key || job.token.empty() || partitions == 1) return std::nullopt;
  return kafka::partition_of_key(kafka::Partitioner::kMurmur2, as_bytes(job.token), partitions);
}

void add_token(std::string_view token, const QueueToWrite& queue, NewRecord& record) {
  ByteWriter routed;
  routed.fixed(static_cast<std::uint32_t>(
      queue.stored.contains(token) ? 0 : queue.topic->partitions.size() + queue.partitioner_changes));
  routed.raw(as_bytes(token));
  record.add({kafka::kRoutedTokenHeader, routed.bytes()});
}

// Calls `visit` with each feature that the job needs.
void for_each_feature(const JobToAdd& job, const auto& visit) {
  if (job.priority && *job.priority != Priority::kNormal) visit(metadata::QueueFeature::kPriorities);
  if (!job.unique_id.empty()) visit(metadata::QueueFeature::kUniqueIds);
  if (!job.batches.is_empty()) visit(metadata::QueueFeature::kBatches);
}

std::optional<std::string> objection_to_options(const JobToAdd& job, const QueueToWrite& queue) {
  std::optional<std::string> objection;
  for (const RecordHeader& header : job.headers)
    if (const auto& rules = queue.settings->queue.rules; rules && header.name == kTriesHeader)
      objection = metadata::check_own_tries(
          *rules, own_limit_in(as_text(header.value.value_or(Bytes()))).value_or(0));
  for_each_feature(job, [&](metadata::QueueFeature feature) {
    if (!objection) objection = objection_to_feature(queue, feature);
  });
  return objection;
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
  // A stored job only fetches its first answer. Its key may belong into another partition by now.
  const auto stored = queue.stored.find(job.token);
  const auto added =
      stored != queue.stored.end()
          ? producer.add(stored->second, now_ms, std::nullopt, job.value)
          : producer.add(partition_of_token(job, queue.topic->partitions.size()), now_ms, job.key, job.value);
  if (!added) return unexpected(added.error());
  NewRecord& record = **added;
  for (const RecordHeader& header : job.headers) record.add(header);
  if (job.priority) record.add({kPriorityHeader, as_bytes(priority_name(*job.priority))});
  kafka_client::add_batch_headers(job.batches, record);
  job.delay.add_to(record);
  if (!job.keeps_place) record.add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
  if (!job.ttl_ms.empty()) record.add({kTtlHeader, as_bytes(job.ttl_ms)});
  if (!job.id.empty()) record.add({kDeliveryIdHeader, as_bytes(job.id)});
  if (!job.unique_id.empty()) record.add({kafka::kUniqueIdHeader, as_bytes(job.unique_id)});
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
    const JobToAdd job = job_to_add(jobs[place], error);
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

// Unlike topic_to_write(), it creates nothing.
Task<QueueToWrite> queue_to_write(Client& client, const std::string& name, AddTarget target) {
  AppliedTopic applied = co_await applied_topic(client, name);
  const bool needs_queue = target == AddTarget::kQueue;
  const auto is_queue = [&applied] { return applied.settings && applied.settings->queue.rules; };
  if (needs_queue && !is_queue()) {
    co_await kafka_client::find_queue(client, name);  // it tells a missing queue from a missing right
    applied = co_await applied_topic(client, name);
  }
  TopicRef topic = co_await client.topic(name);
  if (!applied.is_described_by(topic)) topic = co_await client.current_topic(name);
  if (!applied.settings || (needs_queue && !is_queue()) || !applied.is_described_by(topic))
    co_await refuse(Code::kUnavailable, fmt::format("The topic '{}' is being changed. Try again.", name));
  // The jobs must take the route that their tokens name.
  const auto named = kafka::partitioner_named(metadata::key_partitioner_of(applied.configs));
  const auto cached = client.known_partitioner_of(*topic);
  if (cached && *cached != named.value_or(kafka::Partitioner::kMurmur2)) client.forget_topics();
  // The metadata notes only the growth of queues.
  const bool may_have_grown = is_queue() ? applied.has_grown : topic->partitions.size() > 1;
  QueueToWrite found{{std::move(topic), std::move(applied.settings), applied.level},
                     may_have_grown,
                     applied.partitioner_changes};
  co_return found;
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
  if ((queue.may_have_grown || queue.partitioner_changes > 0) &&
      !grown.is_settled(queue.topic, queue.partitioner_changes)) {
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
