#include "metadata/sqs_configs.h"

#include "metadata/levels.h"
#include "metadata/queues.h"
#include "metadata/topic_configs.h"

#include <fmt/format.h>

#include <cstdint>
#include <vector>

namespace kontiki::metadata {
namespace {

bool allows_source(const Configs& configs, std::string_view source) {
  const std::string sources = fmt::format(",{},", topic_config_value(configs, kSqsRedriveSources));
  return sources.contains(fmt::format(",{},", source)) || sources.contains(fmt::format(",{},", kAllSources));
}

}  // namespace

std::span<const TopicConfig> sqs_configs() {
  static const std::vector<TopicConfig> kRows = {
      {.name = kSqsDelay,
       .type = ConfigType::kInt,
       .default_value = "0",
       .documentation = "SQS's DelaySeconds: how long a message that SQS sends waits before it is ready.",
       .min = 0,
       .max = 900},
      {.name = kSqsWait,
       .type = ConfigType::kInt,
       .default_value = "0",
       .documentation = "SQS's ReceiveMessageWaitTimeSeconds: how long a receive waits for a message.",
       .min = 0,
       .max = 20},
      {.name = kSqsMessageBytes,
       .type = ConfigType::kInt,
       .default_value = "1048576",
       .documentation = "SQS's MaximumMessageSize: the bytes of a body and its attributes.",
       .min = 1024,
       .max = 1 << 20},
      {.name = kSqsByContent,
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "SQS's ContentBasedDeduplication: whether a body's SHA-256 is its id."},
      {.name = kSqsScope,
       .type = ConfigType::kString,
       .default_value = "queue",
       .documentation = "SQS's DeduplicationScope: where an id must be unique.",
       .allowed = {"messageGroup", "queue"}},
      {.name = kSqsThroughput,
       .type = ConfigType::kString,
       .default_value = "perQueue",
       .documentation = "No effect: SQS's FifoThroughputLimit.",
       .allowed = {"perMessageGroupId", "perQueue"}},
      {.name = kSqsTags,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "SQS's tags, as a JSON object of texts."},
      {.name = kSqsCreated,
       .type = ConfigType::kLong,
       .default_value = "0",
       .documentation = "SQS's CreatedTimestamp. 0: SQS did not create the queue.",
       .min = 0,
       .max = INT64_MAX},
      {.name = kSqsModified,
       .type = ConfigType::kLong,
       .default_value = "0",
       .documentation = "SQS's LastModifiedTimestamp. 0: SQS has not changed the queue.",
       .min = 0,
       .max = INT64_MAX},
      {.name = kSqsMove,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "SQS's newest message move task from this queue, as its broker last reported it."},
      {.name = kSqsMoveCancelled,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "The handle of a message move task that SQS has cancelled."},
      {.name = kSqsRedriveSources,
       .type = ConfigType::kList,
       .default_value = kAllSources,
       .documentation =
           "The queues that may send their dead letters here, as in SQS's RedriveAllowPolicy. *: all."},
      {.name = kSqsRedriveAllowPolicy,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "SQS's RedriveAllowPolicy as it was written. sqs.redrive.sources has its effect."},
      {.name = kSqsRedrivePolicy,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "SQS's RedrivePolicy as it was written. The settings queue.* have its effect."},
      {.name = kSqsPolicy,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "No effect: SQS's Policy."},
      {.name = kSqsKmsKey,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "No effect: SQS's KmsMasterKeyId."},
      {.name = kSqsKmsReuse,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "No effect: SQS's KmsDataKeyReusePeriodSeconds."},
      {.name = kSqsSse,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "No effect: SQS's SqsManagedSseEnabled."},
  };
  return kRows;
}

std::optional<std::string> check_sqs_configs(const Cluster& cluster, const std::string& topic,
                                             const Configs& set) {
  for (const std::string_view name : {kSqsRedriveSources, kSqsRedrivePolicy, kSqsRedriveAllowPolicy,
                                      kSqsPolicy, kSqsKmsKey, kSqsKmsReuse, kSqsSse})
    if (cluster.level() < kLevelOfSqsPolicies &&
        topic_config_value(set, name) != find_topic_config(name)->default_value)
      return level_refusal(fmt::format("{} needs", name), kLevelOfSqsPolicies);
  const Topic* target = cluster.topic(topic_config_value(set, kQueueDeadLetters));
  if (target != nullptr && !allows_source(target->configs, topic))
    return fmt::format(
        "\"{}\" takes no dead letters of \"{}\": change its RedriveAllowPolicy, which is the setting {}",
        target->name, topic, kSqsRedriveSources);
  if (topic_config_value(set, kSqsRedriveSources) == kAllSources) return std::nullopt;
  // The message leaves out the queue's name, since the user may have no right to describe it.
  for (const auto& [name, source] : cluster.topics())
    if (is_queue(source.configs) && topic_config_value(source.configs, kQueueDeadLetters) == topic &&
        !allows_source(set, name))
      return fmt::format(
          "this RedriveAllowPolicy ({}) shuts out a queue that sends its dead letters to \"{}\": allow "
          "that queue, or change its RedrivePolicy first. ListDeadLetterSourceQueues names it",
          kSqsRedriveSources, topic);
  return std::nullopt;
}

}  // namespace kontiki::metadata
