#include "gateway/sqs/attributes.h"

#include "gateway/sqs/policies.h"
#include "metadata/settings/sqs_configs.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace kontiki::gateway::sqs {
namespace {

constexpr std::string_view kRetention = "retention.ms";
constexpr std::string_view kKeepsUnfinished = "retention.unfinished";
constexpr std::int64_t kRetentionSecondsMax = 1'209'600;  // 14 days

struct NumberAttribute {
  std::string_view name;
  std::string_view setting;
  std::int64_t low;
  std::int64_t high;
  std::int64_t factor;  // the setting is so many times the attribute
};
constexpr NumberAttribute kNumberAttributes[] = {
    {"DelaySeconds", metadata::kSqsDelay, 0, 900, 1},
    {"MaximumMessageSize", metadata::kSqsMessageBytes, 1024, kMessageBytesMax, 1},
    {"MessageRetentionPeriod", kRetention, 60, kRetentionSecondsMax, 1000},
    {"ReceiveMessageWaitTimeSeconds", metadata::kSqsWait, 0, 20, 1},
    {"VisibilityTimeout", metadata::kQueueLock, 0, kVisibilitySecondsMax, 1000},
};

struct NamedValue {
  std::string_view name;
  std::string_view value;
};
// With their settings.
constexpr NamedValue kFifoAttributes[] = {
    {"ContentBasedDeduplication", metadata::kSqsByContent},
    {"DeduplicationScope", metadata::kSqsScope},
    {"FifoThroughputLimit", metadata::kSqsThroughput},
};
constexpr std::string_view kOtherAttributes[] = {"ApproximateNumberOfMessages",
                                                 "ApproximateNumberOfMessagesDelayed",
                                                 "ApproximateNumberOfMessagesNotVisible",
                                                 "CreatedTimestamp",
                                                 "FifoQueue",
                                                 "LastModifiedTimestamp",
                                                 "QueueArn"};

template <class Row, std::size_t kCount>
const Row* row_named(const Row (&rows)[kCount], std::string_view name) {
  const Row* found = std::ranges::find(rows, name, &Row::name);
  return found == std::end(rows) ? nullptr : found;
}

Outcome<> add_attribute(std::string_view name, std::string_view value, bool is_fifo, const Terms& terms,
                        SettingChanges& settings) {
  if (const NumberAttribute* row = row_named(kNumberAttributes, name)) {
    const auto number = whole_number_of(value);
    if (!number || *number < row->low || *number > row->high)
      return wrong_value(name, value, fmt::format("it must be from {} to {}", row->low, row->high));
    settings[std::string(row->setting)] = std::to_string(*number * row->factor);
    if (row->setting == kRetention) settings[std::string(kKeepsUnfinished)] = "false";
    return {};
  }
  if (const NamedValue* row = row_named(kFifoAttributes, name)) {
    const std::string tidy = metadata::tidy_topic_config(row->value, value);
    if (!is_fifo && tidy != "false")
      return fault(Fault::kInvalidAttributeName,
                   fmt::format("Only a FIFO queue has the attribute {}.", name));
    if (const auto why = metadata::check_topic_config(row->value, tidy))
      return wrong_value(name, value, *why);
    settings[std::string(row->value)] = tidy;
    return {};
  }
  if (is_policy_attribute(name)) return add_policy_attribute(name, value, terms, settings);
  if (name != "FifoQueue")
    return fault(Fault::kInvalidAttributeName,
                 fmt::format("There is no attribute {} that can be set.", quoted_text(name)));
  if (metadata::tidy_topic_config(metadata::kQueueOrdered, value) != (is_fifo ? "true" : "false"))
    return wrong_value(name, value, "it is true if the queue's name ends in .fifo, and never changes");
  settings[std::string(metadata::kQueueOrdered)] = is_fifo ? "true" : "false";
  return {};
}

}  // namespace

Outcome<SettingChanges> settings_for(const json::object& attributes, bool is_fifo, const Terms& terms) {
  SettingChanges settings;
  for (const auto& entry : attributes)
    if (Outcome<> added = add_attribute(entry.key(), entry.value().get_string(), is_fifo, terms, settings);
        !added)
      return unexpected(added.error());
  return settings;
}

SettingChanges settings_of_new_queue(SettingChanges given, bool is_fifo, std::int64_t now_ms) {
  const std::string now_s = std::to_string(now_ms / 1000);
  const NamedValue
      defaults[] =
          {
              {metadata::kQueueTries, "-1"},
              {metadata::kQueueBackoff, "0"},
              {metadata::kQueueDeadLetters, ""},
              {kRetention, "345600000"},  // four days
              {kKeepsUnfinished, "false"},
              {"max.message.bytes", "1114112"},  // 64 KiB more than a message, for its headers and those of a dead letter
              {metadata::kSqsCreated, now_s},
              {metadata::kSqsModified, now_s},
          };
  for (const auto& [name, value] : defaults) given.try_emplace(std::string(name), value);
  if (is_fifo) given[std::string(metadata::kQueueUnique)] = "300000";
  return given;
}

json::object attributes_of(const Queue& queue, std::string_view region) {
  json::object all{{"QueueArn", queue_arn(region, queue.name)},
                   {"CreatedTimestamp", queue.setting(metadata::kSqsCreated)},
                   {"LastModifiedTimestamp", queue.setting(metadata::kSqsModified)}};
  for (const NumberAttribute& row : kNumberAttributes)
    all[row.name] = std::to_string(queue.number(row.setting) / row.factor);
  // SQS has no value for a queue that keeps its jobs for ever.
  if (queue.number(kRetention) < 0 || queue.setting(kKeepsUnfinished) == "true")
    all["MessageRetentionPeriod"] = std::to_string(kRetentionSecondsMax);
  show_policy_attributes(queue, region, all);
  if (!queue.is_fifo()) {
    // A standard queue shows these only if they were written.
    for (const auto& [name, setting] : {NamedValue{"FifoQueue", metadata::kQueueOrdered}, kFifoAttributes[0]})
      if (queue.configs.contains(std::string(setting)) && queue.setting(setting) == "false")
        all[name] = "false";
    return all;
  }
  all["FifoQueue"] = "true";
  for (const NamedValue& row : kFifoAttributes) all[row.name] = queue.setting(row.value);
  return all;
}

bool is_attribute_name(std::string_view name) {
  return row_named(kNumberAttributes, name) != nullptr || row_named(kFifoAttributes, name) != nullptr ||
         is_policy_attribute(name) || std::ranges::count(kOtherAttributes, name) > 0;
}

}  // namespace kontiki::gateway::sqs
