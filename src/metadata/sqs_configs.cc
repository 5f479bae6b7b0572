#include "metadata/sqs_configs.h"

#include <cstdint>
#include <limits>
#include <vector>

namespace kontiki::metadata {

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
  };
  return kRows;
}

}  // namespace kontiki::metadata
