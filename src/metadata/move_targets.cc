#include "metadata/move_targets.h"

#include "metadata/levels.h"
#include "metadata/names.h"
#include "metadata/result_topics.h"
#include "metadata/schemas/id_checks.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/queue_configs.h"
#include "metadata/settings/queue_restoring.h"
#include "metadata/settings/sqs_rules.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

namespace kontiki::metadata {
namespace {

std::uint32_t level_of_queue_config(std::string_view name) {
  for (const QueueRule& rule : queue_rule_table())
    if (rule.config.name == name) return rule.level;
  if (name == kTakesResults) return kLevelOfResults;
  if (name == kQueueMerged) return kLevelOfMerges;
  return name == kQueueRestoring ? kLevelOfQueueLimits : kLevelOfShareGroups;
}

}  // namespace

Result<const Topic*, std::string> delivery_target(const Cluster& cluster, const std::string& name) {
  const Topic* topic = cluster.topic(name);
  if (is_internal_topic(name))
    return unexpected(fmt::format("the topic \"{}\" is internal: name another one", name));
  if (topic == nullptr) return unexpected(fmt::format("there is no topic \"{}\": create it first", name));
  // Records could go round in a circle.
  if (!topic_config_value(topic->configs, kDeliveryTopic).empty())
    return unexpected(
        fmt::format("the topic \"{}\" has a {} itself: name one that has none", name, kDeliveryTopic));
  return topic;
}

Result<const Topic*, std::string> dead_letter_target(const Cluster& cluster, const std::string& name) {
  auto topic = delivery_target(cluster, name);
  if (topic && topic_config_value((*topic)->configs, kTakesDeadLetters) != "true")
    return unexpected(
        fmt::format("the topic \"{}\" takes no dead letters: set {}=true on it", name, kTakesDeadLetters));
  return topic;
}

bool is_made_on_demand(const Cluster& cluster, const std::string& name, const GroupDefaults& defaults) {
  return defaults.creates_dead_letter_topics && !name.empty() && cluster.topic(name) == nullptr;
}

std::vector<MoveTarget> move_targets_of(const std::string& topic, const Configs& configs) {
  std::vector<MoveTarget> targets;
  const auto add = [&](std::string_view name, std::string_view records) {
    if (!name.empty()) targets.push_back({std::string(name), records});
  };
  add(topic_config_value(configs, kQueueDeadLetters), "dead letters");
  add(topic_config_value(configs, kDeliveryTopic), "due messages");
  if (results_ms_of(configs) > 0) add(results_topic(topic), "results");
  return targets;
}

std::optional<std::string> check_queue_configs(const Cluster& cluster, const std::string& topic,
                                               const Configs& set) {
  for (const auto& [name, value] : set) {
    if (name == kKeyPartitioner && cluster.level() < kLevelOfKeyPartitioner)
      return level_refusal(name + " needs", kLevelOfKeyPartitioner);
    const bool places_keys = name == kQueuePartitioners || (name == kKeyPartitioner && value == "fnv1a");
    if (places_keys && cluster.level() < kLevelOfQueuePartitioners)
      return level_refusal(fmt::format("{}={} needs", name, value), kLevelOfQueuePartitioners);
    if (needs_level_of_kafka_values(name, value) && cluster.level() < kLevelOfKafkaValues)
      return level_refusal(fmt::format("{}={} needs", name, value), kLevelOfKafkaValues);
    if (is_schema_check_config(name) && value == "true" && cluster.level() < kLevelOfSchemas)
      return level_refusal(name + " needs", kLevelOfSchemas);
    if (!is_queue_config(name) || value == find_topic_config(name)->default_value) continue;
    if (name == kKeepsUnfinishedForNow && cluster.level() < kLevelOfGuardedSubscriptions)
      return level_refusal(name + " needs", kLevelOfGuardedSubscriptions);
    if (name.starts_with("queue.") && cluster.level() < kLevelOfQueues)
      return level_refusal("A queue needs", kLevelOfQueues);
    if (name == kQueueTries && value == "0")
      return fmt::format("{} must be 1 to 1000, or -1 for unlimited", name);
    if (const std::uint32_t level = level_of_queue_config(name); cluster.level() < level)
      return level_refusal(name + " needs", level);
    if (name != kDeliveryTopic) continue;
    if (value == topic) return fmt::format("{} must name another topic than \"{}\" itself", name, topic);
    if (const auto target = delivery_target(cluster, value); !target)
      return fmt::format("{}: {}", name, target.error());
  }
  return check_sqs_configs(cluster, topic, set);
}

}  // namespace kontiki::metadata
