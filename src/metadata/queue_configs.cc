#include "metadata/queue_configs.h"

#include "metadata/group_configs.h"

#include <limits>
#include <string>
#include <vector>

namespace kontiki::metadata {

std::span<const TopicConfig> settings_of_queues() {
  static const std::vector<TopicConfig> kSettings = {
      {.name = kDeliveryTopic,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation = "The topic to which each record is copied when it is due, by its header "
                        "x-opt-delivery-time or x-opt-delivery-delay."},
      {.name = kTakesDeadLetters,
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "Whether share groups may write their dead letters to this topic."},
      {.name = "record.ttl.enable",
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "Whether share groups skip a record that is older than its header ttl, in ms."},
      {.name = "retention.finished.ms",
       .type = ConfigType::kLong,
       .default_value = "-1",
       .documentation = "Like retention.ms, for records that all share groups have finished. -1: not sooner.",
       .min = -1,
       .max = std::numeric_limits<std::int64_t>::max()},
      {.name = "retention.unfinished",
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "Whether retention stops at the first record that a share group has not finished."},
  };
  return kSettings;
}

std::span<const TopicConfig> queue_rule_configs() {
  static const std::vector<TopicConfig> kRows = {
      {.name = kQueueEnable,
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation =
           "Whether the topic is a queue. Each share group that reads a queue obeys the settings queue.*."},
      {.name = kQueueTries,
       .type = ConfigType::kInt,
       .default_value = "5",
       .documentation = "How often a job is handed out before it becomes a dead letter. -1: unlimited.",
       .min = kUnlimitedTries,
       .max = 1'000},
      {.name = kQueueBackoff,
       .type = ConfigType::kInt,
       .default_value = "1000",
       .documentation =
           "The wait after a job's first failed try. It grows with each further try. 0: no wait.",
       .min = 0,
       .max = kHalfADayMs},
      {.name = kQueueBackoffMax,
       .type = ConfigType::kInt,
       .default_value = "300000",
       .documentation =
           "The longest wait between two tries of a job. The wait before the last try is this long.",
       .min = 0,
       .max = kHalfADayMs},
      {.name = kQueueLock,
       .type = ConfigType::kInt,
       .default_value = "30000",
       .documentation = "How long a worker may work on a job before another worker gets it.",
       .min = 0,
       .max = kHalfADayMs},
      {.name = kQueueOrdered,
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "Whether a job is handed out only when every earlier job of its key is finished."},
      {.name = kQueueUnique,
       .type = ConfigType::kInt,
       .default_value = "0",
       .documentation =
           "A job is not stored if a job with its id came within this time. 0: repeats are stored.",
       .min = 0,
       .max = kHalfADayMs},
      {.name = kQueuePaused,
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "Whether workers get no jobs. The queue still takes new jobs and verdicts."},
      {.name = kQueueDeadLetters,
       .type = ConfigType::kString,
       .default_value = "",
       .documentation =
           "The topic or queue for copies of the jobs that were rejected, expired or tried too often. A queue without "
           "this setting gets dlq.NAME. Empty: such jobs are dropped."},
  };
  return kRows;
}

std::optional<QueueRules> queue_rules(const Configs& configs) {
  const auto value = [&](std::string_view name) { return readable_topic_config(configs, name); };
  const auto integer = [&](std::string_view name) { return std::stoi(std::string(value(name))); };
  if (value(kQueueEnable) != "true") return std::nullopt;
  return QueueRules{.tries = integer(kQueueTries),
                    .backoff_ms = integer(kQueueBackoff),
                    .backoff_max_ms = integer(kQueueBackoffMax),
                    .lock_ms = integer(kQueueLock),
                    .is_ordered = value(kQueueOrdered) == "true",
                    .unique_ms = integer(kQueueUnique),
                    .is_paused = value(kQueuePaused) == "true",
                    .dead_letter_topic = std::string(value(kQueueDeadLetters))};
}

}  // namespace kontiki::metadata
