#include "gateway/messages/job_to_add.h"

#include "base/bytes_io.h"
#include "base/utf8.h"
#include "gateway/messages/first_use.h"
#include "kafka/job_headers.h"
#include "kafka/partitioner.h"
#include "kafka_client/jobs/queues.h"
#include "metadata/settings/key_partitioner.h"
#include "model/time_headers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace kontiki::gateway {
namespace {

constexpr std::size_t kJobIdBytesMax = 1024;  // an id has to fit into the URL that finds its job
constexpr std::size_t kJobHeadersMax = 64;
constexpr std::size_t kJobHeaderNameBytesMax = 255;
constexpr std::size_t kJobHeadersBytesMax = 16u << 10;  // all names and values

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

}  // namespace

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

JobToAdd job_to_add(const JsonFields& fields, std::string& error) {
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

void add_option_headers(const JobToAdd& job, NewRecord& record) {
  for (const RecordHeader& header : job.headers) record.add(header);
  if (job.priority) record.add({kPriorityHeader, as_bytes(priority_name(*job.priority))});
  kafka_client::add_batch_headers(job.batches, record);
  job.delay.add_to(record);
  if (!job.keeps_place) record.add({kKeepsPlaceHeader, as_bytes(std::string_view("false"))});
  if (!job.ttl_ms.empty()) record.add({kTtlHeader, as_bytes(job.ttl_ms)});
  if (!job.id.empty()) record.add({kDeliveryIdHeader, as_bytes(job.id)});
  if (!job.unique_id.empty()) record.add({kafka::kUniqueIdHeader, as_bytes(job.unique_id)});
}

Outcome<NewRecord*> add_by_token(Producer& producer, const QueueToWrite& queue, std::string_view token,
                                 std::optional<std::int64_t> partition, std::int64_t time_ms,
                                 std::optional<std::string_view> key, std::optional<std::string_view> value) {
  // A stored job only fetches its first answer. Its key may belong into another partition by now.
  if (const auto stored = queue.stored.find(token); stored != queue.stored.end())
    return producer.add(stored->second, time_ms, queue.settings->is_compacted ? key : std::nullopt, value);
  // Every broker has to send a repeat to the same partition.
  const std::size_t partitions = queue.topic->partitions.size();
  if (!partition && !key && !token.empty() && partitions > 1)
    partition = kafka::partition_of_key(kafka::Partitioner::kMurmur2, as_bytes(token), partitions);
  return producer.add(partition, time_ms, key, value);
}

void add_token(std::string_view token, const QueueToWrite& queue, NewRecord& record) {
  ByteWriter routed;
  routed.fixed(static_cast<std::uint32_t>(
      queue.stored.contains(token) ? 0 : queue.topic->partitions.size() + queue.partitioner_changes));
  routed.raw(as_bytes(token));
  record.add({kafka::kRoutedTokenHeader, routed.bytes()});
}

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

}  // namespace kontiki::gateway
