#include "broker/admin/config_change.h"

#include "broker/shard/default_policy.h"
#include "broker/shard/live_settings.h"
#include "metadata/move_targets.h"
#include "metadata/queues.h"
#include "metadata/settings/group_configs.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/settings/topic_configs.h"
#include "metadata/topic_links.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <set>
#include <utility>
#include <vector>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using metadata::ConfigType;

std::vector<std::string> items_of(std::string_view list) {
  std::vector<std::string> items;
  while (!list.empty()) {
    const std::size_t comma = std::min(list.find(','), list.size());
    if (comma > 0) items.emplace_back(list.substr(0, comma));
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
  return items;
}

// The list with the items of `change` added, or without them.
std::string edited(std::string_view list, std::string_view change, bool add) {
  std::vector<std::string> items = items_of(list);
  for (const std::string& item : items_of(change)) {
    const auto at = std::find(items.begin(), items.end(), item);
    if (add && at == items.end()) items.push_back(item);
    if (!add && at != items.end()) items.erase(at);
  }
  std::string text;
  for (const std::string& item : items) text += (text.empty() ? "" : ",") + item;
  return text;
}

AdminResult<std::string> edited_policy(std::string_view policy, std::string_view items,
                                       const ConfigChange& change) {
  std::string list =
      edited(policy, items, change.operation == static_cast<std::int8_t>(ConfigOperation::kAppend));
  if (!list.empty()) return list;
  return refused(ErrorCode::kInvalidConfig,
                 fmt::format("Nothing would be left of {}. To keep all records, set it to an empty value.",
                             change.name));
}

auto no_list(const ConfigChange& change) {
  return refused(ErrorCode::kInvalidConfig,
                 fmt::format("{} is not a list, so it can only be set or deleted.", change.name));
}

// What does not depend on the topic.
AdminResult<void> check_form(std::span<const ConfigChange> changes) {
  std::set<std::string_view> seen;
  for (const ConfigChange& change : changes) {
    if (!seen.insert(change.name).second)
      return refused(ErrorCode::kInvalidRequest,
                     fmt::format("The request names the setting \"{}\" more than once.", change.name));
    if (change.operation < 0 || change.operation > static_cast<std::int8_t>(ConfigOperation::kSubtract))
      return refused(ErrorCode::kInvalidRequest,
                     fmt::format("There is no operation {} on settings.", change.operation));
    if (!change.value && !change.is_deletion())
      return refused(ErrorCode::kInvalidRequest,
                     fmt::format("The setting \"{}\" has no value.", change.name));
  }
  return {};
}

// Tools delete every setting that is reported as a default. That moves no key here.
AdminResult<std::optional<std::string>> partitioner_after(const metadata::Topic& topic,
                                                          const ConfigChange& change) {
  std::string value(metadata::key_partitioner_of(topic.configs));
  if (change.is_deletion() && !metadata::is_default_partitioner(value))
    return refused(
        ErrorCode::kInvalidConfig,
        fmt::format("{0} cannot be reset, because keys would move to other partitions; to move them, "
                    "set {0}={1}",
                    change.name, metadata::kPartitionerOfNewTopics));
  if (!change.is_deletion() && change.operation != static_cast<std::int8_t>(ConfigOperation::kSet))
    return no_list(change);
  if (!change.is_deletion()) value = metadata::tidy_topic_config(change.name, *change.value);
  if (value == metadata::kPerWriter) return std::nullopt;
  return value;
}

// The value that the change leads to; none: the default.
AdminResult<std::optional<std::string>> value_after(const metadata::Topic& topic, const ConfigChange& change,
                                                    CleanupPolicy default_policy) {
  const metadata::TopicConfig* config = metadata::find_topic_config(change.name);
  const auto operation = static_cast<ConfigOperation>(change.operation);
  if (change.name == metadata::kKeyPartitioner) return partitioner_after(topic, change);
  if (change.is_deletion()) return std::nullopt;
  const std::string value = metadata::tidy_topic_config(change.name, *change.value);
  if (operation == ConfigOperation::kSet || config == nullptr) return value;
  if (config->type != ConfigType::kList) return no_list(change);
  if (change.name == "cleanup.policy")
    return edited_policy(cleanup_policy_of(topic.configs, default_policy), value, change);
  return edited(metadata::topic_config_value(topic.configs, change.name), value,
                operation == ConfigOperation::kAppend);
}

// A change of another setting must not begin to delete or to compact the records of a topic.
AdminResult<void> check_inherited_policy(const metadata::Topic& topic,
                                         const metadata::SetTopicConfigs& command,
                                         CleanupPolicy default_policy) {
  if (topic.configs.contains("cleanup.policy") || command.set.contains("cleanup.policy")) return {};
  const std::string_view before = inherited_cleanup_policy(topic.configs, default_policy);
  const std::string_view after =
      inherited_cleanup_policy(metadata::changed(topic.configs, command), default_policy);
  if (before == after) return {};
  return refused(
      ErrorCode::kInvalidConfig,
      fmt::format("This would change the topic's cleanup.policy from \"{}\" to \"{}\", because only plain "
                  "topics follow the brokers' log.cleanup.policy. Set cleanup.policy, too.",
                  before, after));
}

AdminResult<void> check_values(const metadata::Topic& topic, const metadata::Configs& set) {
  if (auto message = metadata::check_topic_configs(set))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  // Partitions may have been reassigned to different numbers of replicas.
  std::size_t fewest = topic.partitions.front().target().size();
  for (const metadata::PartitionInfo& partition : topic.partitions)
    fewest = std::min(fewest, partition.target().size());
  if (auto message = metadata::check_replica_configs(set, fewest))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  return {};
}

AdminResult<std::string> broker_value(const ConfigChange& change, const metadata::Configs& stored,
                                      const BrokerOptions& own) {
  const LiveSetting* setting = find_live_setting(change.name);
  if (setting == nullptr) {
    std::vector<std::string_view> names;
    for (const LiveSetting& one : live_settings()) names.push_back(one.config.name);
    return refused(
        ErrorCode::kInvalidRequest,
        fmt::format(
            "{} cannot be changed while a broker runs. If `kontiki server --help` lists it, put it into "
            "the configuration file and restart the broker. These need no restart: {}.",
            change.name, fmt::join(names, ", ")));
  }
  std::string value = metadata::tidy_value(&setting->config, *change.value);
  if (change.operation != static_cast<std::int8_t>(ConfigOperation::kSet)) {
    if (setting->config.type != ConfigType::kList) return no_list(change);
    const auto present = stored.find(change.name);
    auto list = edited_policy(present == stored.end() ? setting->text(own) : present->second, value, change);
    if (!list) return list;
    value = std::move(*list);
  }
  if (auto message = metadata::check_value(setting->config, value))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  return value;
}

}  // namespace

AdminResult<metadata::SetTopicConfigs> plan_change(const metadata::Topic& topic,
                                                   std::span<const ConfigChange> changes,
                                                   CleanupPolicy default_policy) {
  if (const auto form = check_form(changes); !form) return unexpected(form.error());
  metadata::SetTopicConfigs command{.id = topic.id, .set = {}, .remove = {}};
  for (const ConfigChange& change : changes) {
    auto value = value_after(topic, change, default_policy);
    if (!value) return unexpected(value.error());
    // A list of several hundred replicas is longer than the metadata allows. All replicas are throttled anyway.
    if (change.is_throttle() && *value && (*value)->size() > limits::kMetadataTextBytesMax) *value = "*";
    // Tools take away what was never set: the throttles of a reassignment that is over, or settings of another
    // kind of broker, from which they copy a topic. There is nothing to do then.
    if (*value)
      command.set[change.name] = std::move(**value);
    else if (topic.configs.contains(change.name))
      command.remove.push_back(change.name);
  }
  if (const auto values = check_values(topic, command.set); !values) return unexpected(values.error());
  if (const auto policy = check_inherited_policy(topic, command, default_policy); !policy)
    return unexpected(policy.error());
  return command;
}

AdminResult<metadata::SetGroupConfigs> plan_group_change(const metadata::Cluster& cluster,
                                                         const BrokerOptions& own, const std::string& group,
                                                         std::span<const ConfigChange> changes) {
  if (group.empty()) return refused(ErrorCode::kInvalidRequest, "A group has to be named.");
  if (const auto form = check_form(changes); !form) return unexpected(form.error());
  const metadata::Configs& configs = cluster.configs_of_group(group);
  metadata::SetGroupConfigs command{.group = group, .set = {}, .remove = {}};
  for (const ConfigChange& change : changes) {
    const metadata::TopicConfig* config = metadata::find_group_config(change.name);
    if (change.is_deletion()) {
      if (config == nullptr && !configs.contains(change.name))
        return refused(ErrorCode::kInvalidConfig, *metadata::check_group_config(change.name, ""));
      command.remove.push_back(change.name);
      continue;
    }
    if (change.operation != static_cast<std::int8_t>(ConfigOperation::kSet)) return no_list(change);
    std::string value = metadata::tidy_value(config, *change.value);
    if (auto message = metadata::check_group_config(change.name, value))
      return refused(ErrorCode::kInvalidConfig, std::move(*message));
    if (auto message = metadata::check_group_of_queue(cluster, group, change.name, value))
      return refused(ErrorCode::kInvalidConfig, std::move(*message));
    if (auto message = metadata::check_broker_rules(change.name, value, own.group_defaults))
      return refused(ErrorCode::kInvalidConfig, std::move(*message));
    if (change.name == metadata::kDeadLetterTopic && !value.empty() &&
        !metadata::is_made_on_demand(cluster, value, own.group_defaults))
      if (const auto target = metadata::dead_letter_target(cluster, value); !target)
        return refused(ErrorCode::kInvalidConfig, fmt::format("{}: {}", change.name, target.error()));
    command.set[change.name] = std::move(value);
  }
  if (const auto broken = metadata::broken_link(cluster, command))
    return refused(ErrorCode::kInvalidConfig, metadata::explain_link(*broken, true));
  return command;
}

AdminResult<NodeId> broker_named(const metadata::Cluster& cluster, std::string_view name) {
  std::int32_t id = -1;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), id);
  if (error != std::errc{} || end != name.data() + name.size())
    return refused(ErrorCode::kInvalidRequest, fmt::format("\"{}\" is not the number of a broker.", name));
  if (cluster.node(NodeId(id)) == nullptr)
    return refused(ErrorCode::kInvalidRequest, fmt::format("There is no broker {}.", id));
  return NodeId(id);
}

AdminResult<metadata::SetBrokerConfigs> plan_broker_change(const metadata::Cluster& cluster,
                                                           const BrokerOptions& own, std::string_view broker,
                                                           std::span<const ConfigChange> changes) {
  metadata::SetBrokerConfigs command;
  if (!broker.empty()) {
    const auto node = broker_named(cluster, broker);
    if (!node) return unexpected(node.error());
    command.node = *node;
  }
  if (const auto form = check_form(changes); !form) return unexpected(form.error());
  const metadata::Configs& stored = cluster.configs_of_broker(command.node);
  for (const ConfigChange& change : changes) {
    // Tools delete throttles that they never set.
    if (change.is_deletion()) {
      if (stored.contains(change.name)) command.remove.push_back(change.name);
      continue;
    }
    auto value = broker_value(change, stored, own);
    if (!value) return unexpected(value.error());
    if (command.node == own.node_id && own.pinned.contains(change.name))
      return refused(
          ErrorCode::kInvalidRequest,
          fmt::format("A flag or an environment variable sets {} on broker {}, and wins over the cluster's "
                      "value. Restart the broker without it first.",
                      change.name, broker));
    command.set[change.name] = std::move(*value);
  }
  return command;
}

}  // namespace kontiki::broker
