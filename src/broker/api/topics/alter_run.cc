#include "broker/api/topics/alter_run.h"

#include "broker/api/topics/topic_rights.h"
#include "broker/cluster/cluster_view.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "metadata/move_targets.h"
#include "metadata/topic_configs.h"

#include <algorithm>
#include <variant>

namespace kontiki::broker {

using kafka::ErrorCode;

namespace {

// An internal topic takes the throttles of a reassignment, and deletions of settings that it does not have.
bool suits_internal_topic(const metadata::Topic& topic, std::span<const ConfigChange> changes) {
  return !changes.empty() && std::ranges::all_of(changes, [&](const ConfigChange& change) {
    return change.is_throttle() || (change.is_deletion() && !topic.configs.contains(change.name));
  });
}

AdminResult<metadata::SetTopicConfigs> plan_expecting(const metadata::Topic& topic,
                                                      std::span<const ConfigChange> entries, PlanTopic plan) {
  metadata::Configs expected;
  std::vector<ConfigChange> changes;
  for (const ConfigChange& entry : entries) {
    if (entry.operation != kafka::kExpectConfig)
      changes.push_back(entry);
    else if (metadata::find_topic_config(entry.name) == nullptr ||
             !expected.emplace(entry.name, entry.value.value_or("")).second)
      return refused(ErrorCode::kInvalidRequest,
                     fmt::format("The expected setting \"{}\" is unknown, or named twice.", entry.name));
  }
  auto command = plan(topic, changes);
  if (command) command->expected = std::move(expected);
  return command;
}

// None: it changes nothing.
template <class Command>
AdminResult<std::optional<metadata::CommandBody>> checked(const metadata::Cluster& cluster, Command command) {
  if (const auto error = cluster.check(command); error != metadata::Error::kNone)
    return unexpected(explain(error));
  if (command.set.empty() && command.remove.empty()) return std::nullopt;
  return metadata::CommandBody(std::move(command));
}

}  // namespace

AdminResult<std::optional<metadata::CommandBody>> plan_resource(const RequestContext& context,
                                                                std::int8_t type, const std::string& name,
                                                                std::span<const ConfigChange> changes,
                                                                PlanTopic plan) {
  auto& shard = context.shard;
  const metadata::Cluster& cluster = shard.cluster();
  if (type == kBrokerResource) {
    auto command = plan_broker_change(cluster, shard.options(), name, changes, plan == &plan_replacement);
    if (!command) return unexpected(command.error());
    if (command->set.empty() && command->remove.empty()) return std::nullopt;  // at every level
    return checked(cluster, std::move(*command));
  }
  if (type == kGroupResource) {
    auto command = plan_group_change(cluster, shard.options(), name, changes, plan == &plan_replacement);
    if (!command) return unexpected(command.error());
    return checked(cluster, std::move(*command));
  }
  if (type != kTopicResource)
    return refused(
        ErrorCode::kInvalidRequest,
        fmt::format(
            "Resources of type {} have no settings here; topics (2), brokers (4) and groups (32) have.",
            type));
  if (!metadata::is_valid_topic_name(name)) return unexpected(explain(metadata::Error::kInvalidName));
  const metadata::Topic* topic = cluster.topic(name);
  if (topic == nullptr) return unexpected(explain(metadata::Error::kUnknownTopic));
  if (metadata::is_internal_topic(name) && !suits_internal_topic(*topic, changes))
    return unexpected(internal_topic(name));
  auto command = plan_expecting(*topic, changes, plan);
  if (!command) return unexpected(command.error());
  if (auto message = metadata::check_queue_configs(cluster, name, command->set))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  if (auto change = checked(cluster, *command); !change || !*change) return change;
  const bool is_conditional = !command->expected.empty();
  const auto view = view_of(shard);
  TopicPlanner topics(view, shard.options(), shard.prng());
  auto whole = QueuePlanner(cluster, shard.options(), topics, topic_rights_of(context.caller))
                   .change(std::move(*command));
  if (!whole) return unexpected(whole.error());
  if (is_conditional && !std::holds_alternative<metadata::SetTopicConfigs>(*whole))
    return refused(ErrorCode::kInvalidRequest,
                   "A change of a queue's dead letters cannot expect values of settings.");
  return std::optional(std::move(*whole));
}

}  // namespace kontiki::broker
