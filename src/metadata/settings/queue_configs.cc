#include "metadata/settings/queue_configs.h"

#include "base/check.h"
#include "metadata/subscriptions.h"

#include <string>
#include <vector>

namespace kontiki::metadata {
namespace {

using NumberField = std::int32_t QueueRules::*;
using LongField = std::int64_t QueueRules::*;
using SwitchField = bool QueueRules::*;
using TextField = std::string QueueRules::*;
using RateField = JobRate QueueRules::*;

}  // namespace

std::string QueueRule::value_in(const QueueRules& rules) const {
  if (const auto* number = std::get_if<NumberField>(&field)) return std::to_string(rules.**number);
  if (const auto* number = std::get_if<LongField>(&field)) return std::to_string(rules.**number);
  if (const auto* is_on = std::get_if<SwitchField>(&field)) return rules.**is_on ? "true" : "false";
  if (const auto* rate = std::get_if<RateField>(&field)) return job_rate_text(rules.**rate);
  return rules.*std::get<TextField>(field);
}

const QueueRule& queue_rule(std::string_view setting) {
  const auto table = queue_rule_table();
  const auto found =
      std::ranges::find_if(table, [&](const QueueRule& rule) { return rule.config.name == setting; });
  CHECK(found != table.end());
  return *found;
}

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
       .documentation =
           "Whether share groups skip a record that is older than its header ttl, in ms. Queues always do."},
      queue_rule(kRetentionFinished).config,
      {.name = "retention.unfinished",
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation =
           "Whether retention keeps the records that a share group has not finished, "
           "and open dead letters. The default of a dead-letter topic is true. If it is true and the topic has no share group, retention deletes nothing."},
      {.name = kKeepsUnfinishedForNow,
       .type = ConfigType::kBoolean,
       .default_value = "false",
       .documentation = "Whether the deletion of the last share group removes retention.unfinished."},
  };
  return kSettings;
}

std::span<const TopicConfig> queue_rule_configs() {
  static const std::vector<TopicConfig> kRows = [] {
    std::vector<TopicConfig> rows;
    rows.push_back({.name = kQueueEnable,
                    .type = ConfigType::kBoolean,
                    .default_value = "false",
                    .documentation =
                        "Whether the topic is a queue. Each share group that reads a queue obeys the "
                        "settings queue.*."});
    for (const QueueRule& rule : queue_rule_table())
      if (rule.has_field()) rows.push_back(rule.config);
    return rows;
  }();
  return kRows;
}

std::optional<QueueRules> queue_rules(const Configs& configs) {
  if (readable_topic_config(configs, kQueueEnable) != "true") return std::nullopt;
  QueueRules rules;
  for (const QueueRule& rule : queue_rule_table()) {
    const std::string value(readable_topic_config(configs, rule.config.name));
    if (const auto* number = std::get_if<NumberField>(&rule.field)) rules.** number = std::stoi(value);
    if (const auto* number = std::get_if<LongField>(&rule.field)) rules.** number = std::stoll(value);
    if (const auto* is_on = std::get_if<SwitchField>(&rule.field)) rules.** is_on = value == "true";
    if (const auto* text = std::get_if<TextField>(&rule.field)) rules.** text = value;
    if (const auto* rate = std::get_if<RateField>(&rule.field))
      rules.** rate = parse_job_rate(value).value_or(JobRate());
  }
  const auto lacks = [&configs](std::string_view name) { return !configs.contains(std::string(name)); };
  rules.unset = {lacks(kQueuePriorities), lacks(kQueueUnique) && lacks(kQueueUniqueUntil),
                 lacks(kQueueBatches)};
  return rules;
}

}  // namespace kontiki::metadata
