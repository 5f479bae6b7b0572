// JobToAdd: one job in the body of an add or of a call, and the queue that is to store it. Values. A job points into the
// parsed body.
#pragma once

#include "gateway/calls/call.h"
#include "gateway/messages/delay.h"
#include "gateway/messages/grown_queues.h"
#include "kafka_client/jobs/job_batch_fields.h"
#include "metadata/first_use.h"
#include "model/priority.h"
#include "model/record_headers.h"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace kontiki::gateway {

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

  bool must_find_tokens(const GrownQueues& grown) const {
    return (may_have_grown || partitioner_changes > 0) && !grown.is_settled(topic, partitioner_changes);
  }
};

// It sets `error` if the object has a field that is not `known`.
JsonFields only_fields(const json::value& value, std::span<const std::string_view> known, std::string& error);
// `error` is that of `fields`.
JobToAdd job_to_add(const JsonFields& fields, std::string& error);

// Calls `visit` with each feature that the job needs.
void for_each_feature(const JobToAdd& job, const auto& visit) {
  if (job.priority && *job.priority != Priority::kNormal) visit(metadata::QueueFeature::kPriorities);
  if (!job.unique_id.empty()) visit(metadata::QueueFeature::kUniqueIds);
  if (!job.batches.is_empty()) visit(metadata::QueueFeature::kBatches);
}

// The reason why the queue would not obey an option of the job, or nothing.
std::optional<std::string> objection_to_options(const JobToAdd& job, const QueueToWrite& queue);
// These are all headers of the job but its token.
void add_option_headers(const JobToAdd& job, NewRecord& record);

// Producer::add(), in the partition that knows the token if this is a repeat. The token may be empty.
Outcome<NewRecord*> add_by_token(Producer& producer, const QueueToWrite& queue, std::string_view token,
                                 std::optional<std::int64_t> partition, std::int64_t time_ms,
                                 std::optional<std::string_view> key, std::optional<std::string_view> value);
void add_token(std::string_view token, const QueueToWrite& queue, NewRecord& record);

// Unlike topic_to_write(), it creates nothing.
Task<QueueToWrite> queue_to_write(Client& client, const std::string& name, AddTarget target);

}  // namespace kontiki::gateway
