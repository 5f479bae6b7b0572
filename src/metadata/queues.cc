#include "metadata/queues.h"

#include "metadata/settings/queue_configs.h"
#include "metadata/settings/queue_partitioners.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::metadata {
namespace {

// A segment is deleted as a whole, so its size is what finished jobs take at most while new ones come.
constexpr std::string_view kSegmentOfQueuesBytes = "67108864";

std::optional<std::string> check_times(const QueueRules& rules, const Configs& set,
                                       const GroupDefaults& bounds) {
  const auto above = [&](std::string_view name, std::int32_t value, std::int32_t bound) {
    return value > bound && set.contains(std::string(name));
  };
  constexpr std::string_view kTooLong = "{} must be at most {}, not {}. The brokers' {} sets this bound";
  if (above(kQueueLock, rules.lock_ms, bounds.record_lock_duration_max_ms))
    return fmt::format(kTooLong, kQueueLock, bounds.record_lock_duration_max_ms, rules.lock_ms,
                       kRecordLockDurationMax);
  if (above(kQueueBackoffMax, rules.backoff_max_ms, bounds.backoff_max_ms))
    return fmt::format(kTooLong, kQueueBackoffMax, bounds.backoff_max_ms, rules.backoff_max_ms,
                       kBackoffMaxOfBroker);
  if (rules.backoff_ms > rules.backoff_max_ms)
    return fmt::format("{} ({}) is longer than {} ({}): set both", kQueueBackoff, rules.backoff_ms,
                       kQueueBackoffMax, rules.backoff_max_ms);
  return std::nullopt;
}

// The queue's setting that takes the place of a group's, and the value that the group has by it.
std::optional<std::pair<std::string_view, std::string>> rule_for(std::string_view setting,
                                                                 const QueueRules& rules) {
  if (setting == "share.auto.offset.reset") return std::pair(std::string_view(), "earliest");
  if (setting == "share.isolation.level") return std::pair(std::string_view(), "read_committed");
  if (setting == "errors.deadletterqueue.copy.record.enable") return std::pair(std::string_view(), "true");
  if (setting == kDeadLetterTopic) return std::pair(kQueueDeadLetters, rules.dead_letter_topic);
  if (setting == kRecordLockDuration) return std::pair(kQueueLock, std::to_string(rules.lock_ms));
  if (setting == "share.delivery.count.limit") return std::pair(kQueueTries, std::to_string(rules.tries));
  if (setting == "share.release.backoff.mode") return std::pair(kQueueBackoff, "exponential");
  if (setting == "share.release.backoff.ms")
    return std::pair(kQueueBackoff, std::to_string(rules.backoff_ms));
  if (setting == kBackoffMax) return std::pair(kQueueBackoffMax, std::to_string(rules.backoff_max_ms));
  return std::nullopt;
}

}  // namespace

bool is_queue(const Configs& configs) {
  const auto enabled = configs.find(std::string(kQueueEnable));
  return enabled != configs.end() && enabled->second == "true";
}

const Topic* queue_named(const Cluster& cluster, std::string_view name) {
  const Topic* topic = cluster.topic(name);
  return topic != nullptr && is_queue(topic->configs) ? topic : nullptr;
}

void complete_queue(const std::string& name, Configs& configs) {
  configs.emplace(kQueueDeadLetters, own_dead_letter_topic(name));
  configs.emplace("retention.unfinished", "true");
}

void complete_new_queue_topic(Configs& configs) {
  // A retention that the user gives is the time for which finished records stay.
  if (configs.emplace("retention.ms", "-1").second)
    configs.emplace("retention.finished.ms", std::to_string(kFinishedOfQueuesMs));
  configs.emplace("segment.bytes", kSegmentOfQueuesBytes);
}

std::optional<std::string> check_queue(const Configs& configs, const Configs& set, std::size_t partitions,
                                       const GroupDefaults& bounds) {
  const std::optional<QueueRules> rules = queue_rules(configs);
  if (!rules) {
    for (const TopicConfig& rule : queue_rule_configs())
      if (topic_config_value(set, rule.name) != rule.default_value)
        return fmt::format("{} has no effect, because the topic is not a queue: also set {}=true", rule.name,
                           kQueueEnable);
    return check_own_partitioner(configs, set, partitions);
  }
  if (topic_config_value(configs, "cleanup.policy") != "delete")
    return "a queue needs cleanup.policy=delete, because compaction would remove unfinished jobs";
  if (!topic_config_value(configs, kDeliveryTopic).empty())
    return fmt::format("a queue cannot have a {}, because its delayed jobs wait in the queue itself",
                       kDeliveryTopic);
  if (rules->unique_ms > 0 && rules->unique_until != "off")
    return fmt::format("{} and {} exclude each other: set the first to 0, or the second to off", kQueueUnique,
                       kQueueUniqueUntil);
  if (rules->drops_repeats() && partitions > 1)
    return fmt::format("{} needs a queue of one partition, because a repeat could reach another of the {}",
                       rules->unique_setting(), partitions);
  if (rules->concurrency == 0 || rules->key_concurrency == 0)
    return fmt::format("{} must be 1 to {}, or -1 for unlimited; {}=true stops all deliveries",
                       rules->concurrency == 0 ? kQueueConcurrency : kQueueKeyConcurrency, kJobLimitMax,
                       kQueuePaused);
  if (!rules->first_limit().empty() && partitions > 1)
    return fmt::format(
        "{} needs a queue of one partition, because each of the {} would count by itself: create a queue with --partitions 1",
        rules->first_limit(), partitions);
  if (rules->has_priorities && rules->is_ordered)
    return fmt::format(
        "{} and {} exclude each other, because an urgent job would overtake the earlier jobs of its key: turn one off",
        kQueuePriorities, kQueueOrdered);
  if (rules->has_priorities && partitions > 1)
    return fmt::format(
        "{} needs a queue of one partition, because each of the {} would sort only its own jobs: create a queue with --partitions 1",
        kQueuePriorities, partitions);
  if (rules->has_batches && partitions > 1)
    return fmt::format(
        "{} needs a queue of one partition, because each of the {} would count only its own members: create a queue with --partitions 1",
        kQueueBatches, partitions);
  if (auto mismatch = check_own_partitioner(configs, set, partitions)) return mismatch;
  return check_times(*rules, set, bounds);
}

std::optional<std::string> check_group_of_queue(const Cluster& cluster, const std::string& group,
                                                std::string_view setting, std::string_view value) {
  const Topic* queue = queue_named(cluster, group);
  const auto rule = queue == nullptr ? std::nullopt : rule_for(setting, *queue_rules(queue->configs));
  if (!rule || rule->second == value) return std::nullopt;
  if (rule->first.empty())
    return fmt::format("\"{}\" is the group of a queue, where {} is always {}", group, setting, rule->second);
  return fmt::format(
      "\"{}\" is the group of a queue, whose settings come before {}: use `kontiki queue alter`, or set {} on the topic",
      group, setting, rule->first);
}

}  // namespace kontiki::metadata
