#include "broker/api/topics/alter_run.h"

#include "base/log.h"
#include "broker/admin/ordered_events.h"
#include "broker/admin/subscription_needs.h"
#include "broker/admin/tiering_plan.h"
#include "broker/api/hidden_topics.h"
#include "broker/api/topics/sender.h"
#include "broker/api/topics/topic_rights.h"
#include "broker/cluster/cluster_view.h"
#include "kafka/messages/incremental_alter_configs.h"
#include "metadata/mirrors.h"
#include "metadata/move_targets.h"
#include "metadata/queues.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/settings/topic_configs.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <variant>

namespace kontiki::broker {

using kafka::ErrorCode;

namespace {

using PlannedCommand = AdminResult<std::optional<metadata::CommandBody>>;

// An internal topic takes the throttles of a reassignment, and deletions of settings that it does not have.
bool suits_internal_topic(const metadata::Topic& topic, std::span<const ConfigChange> changes) {
  return !changes.empty() && std::ranges::all_of(changes, [&](const ConfigChange& change) {
    return change.is_throttle() || (change.is_deletion() && !topic.configs.contains(change.name));
  });
}

AdminResult<metadata::SetTopicConfigs> plan_expecting(const metadata::Topic& topic,
                                                      std::span<const ConfigChange> entries,
                                                      const BrokerOptions& options) {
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
  auto command = plan_change(topic, changes, options.default_cleanup_policy);
  if (!command) return command;
  command->expected = std::move(expected);
  drop_copied_defaults(topic.configs, command->set);
  return command;
}

// None: it changes nothing.
template <class Command>
PlannedCommand checked(const metadata::Cluster& cluster, Command command) {
  if (const auto error = cluster.check(command); error != metadata::Error::kNone)
    return unexpected(
        explain(error, ClusterLimit::kGroupSettings));  // other settings have no limit of the cluster
  if (command.set.empty() && command.remove.empty()) return std::nullopt;
  return metadata::CommandBody(std::move(command));
}

AdminResult<const metadata::Configs*> stored_settings(const metadata::Cluster& cluster, std::int8_t type,
                                                      const std::string& name) {
  if (type == kGroupResource) return &cluster.configs_of_group(name);
  if (type == kBrokerResource) {
    const auto node = name.empty() ? AdminResult<NodeId>(metadata::kAllBrokers) : broker_named(cluster, name);
    if (!node) return unexpected(node.error());
    return &cluster.configs_of_broker(*node);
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
  return &topic->configs;
}

PlannedCommand plan_for_broker(const ShardContext& shard, const std::string& name,
                               std::span<const ConfigChange> changes) {
  auto command = plan_broker_change(shard.cluster(), shard.options(), name, changes);
  if (!command) return unexpected(command.error());
  if (command->set.empty() && command->remove.empty()) return std::nullopt;
  if (const auto met = check_defaults_for_subscriptions(shard.cluster(), command->set); !met)
    return unexpected(met.error());
  return checked(shard.cluster(), std::move(*command));
}

PlannedCommand plan_for_group(const ShardContext& shard, const std::string& name,
                              std::span<const ConfigChange> changes) {
  auto command = plan_group_change(shard.cluster(), shard.options(), name, changes);
  if (!command) return unexpected(command.error());
  return checked(shard.cluster(), std::move(*command));
}

PlannedCommand plan_for_topic(const RequestContext& context, const std::string& name,
                              std::span<const ConfigChange> changes) {
  ShardContext& shard = context.shard;
  const metadata::Cluster& cluster = shard.cluster();
  auto command = plan_expecting(*cluster.topic(name), changes, shard.options());
  if (!command) return unexpected(command.error());
  if (auto message = metadata::check_queue_configs(cluster, name, command->set))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  const metadata::Configs& stored = cluster.topic(name)->configs;
  const metadata::Configs after = metadata::changed(stored, *command);
  if (const auto tiering = check_tiering_here(cluster, shard.options(), stored, after); !tiering)
    return unexpected(tiering.error());
  if (const auto limits = check_local_limits(shard.options(), stored, after); !limits)
    return unexpected(limits.error());
  if (auto change = checked(cluster, *command); !change || !*change) return change;
  // The puller would put the source's values back. It leaves a stopped copy alone.
  if (const metadata::Topic& topic = *cluster.topic(name); topic.is_copy() && !topic.copy->has_ended())
    return refused(ErrorCode::kPolicyViolation, metadata::copy_refusal(name));
  const bool is_conditional = !command->expected.empty();
  const auto view = view_of(shard);
  TopicPlanner topics(view, shard.options(), shard.prng());
  auto whole = QueuePlanner(cluster, shard.options(), topics, topic_rights_of(context.caller))
                   .change(std::move(*command));
  if (!whole) return unexpected(whole.error());
  if (is_conditional && !std::holds_alternative<metadata::SetTopicConfigs>(*whole))
    return refused(ErrorCode::kInvalidRequest,
                   "A change of a queue's dead letters or results cannot expect values of settings.");
  return std::optional(std::move(*whole));
}

// Puts the stored value in the place of each value that comes back with kHiddenTopic, as the user saw it. Returns the
// settings that the request sets in this way.
AdminResult<std::set<std::string>> reveal_hidden(const CallerRef& caller, const std::string& owner,
                                                 const metadata::Configs& stored,
                                                 std::vector<ConfigChange>& asked) {
  std::set<std::string> unchanged;
  for (ConfigChange& change : asked) {
    auto refusal = check_no_hidden_topic(change.name, change.value.value_or(""));
    if (!refusal) continue;
    const auto now = stored.find(change.name);
    const bool is_as_shown =
        now != stored.end() &&
        metadata::tidy_topic_config(change.name, change.value.value_or("")) ==
            (caller == nullptr ? now->second : shown_setting(*caller, owner, change.name, now->second));
    if (is_as_shown) change.value = now->second;
    if (change.is_deletion() || change.operation == kafka::kExpectConfig) continue;
    if (!is_as_shown || change.operation != static_cast<std::int8_t>(ConfigOperation::kSet))
      return refused(ErrorCode::kInvalidConfig, std::move(*refusal));
    unchanged.insert(change.name);
  }
  return unchanged;
}

bool ends_queue(const metadata::Configs& stored, const metadata::CommandBody& command) {
  const auto* change = std::get_if<metadata::SetTopicConfigs>(&command);
  return change != nullptr && metadata::is_queue(stored) &&
         !metadata::is_queue(metadata::changed(stored, *change));
}

bool risks_key_order(const metadata::Topic& topic, std::span<const ConfigChange> changes,
                     const BrokerOptions& options) {
  const auto change = plan_expecting(topic, changes, options);
  return change && metadata::order_risk(topic.configs, metadata::changed(topic.configs, *change),
                                        topic.partitions.size()) != metadata::OrderRisk::kNone;
}

}  // namespace

EditKind kind_of_incremental(const RequestContext& context) {
  const auto& id = context.header.client_id;
  return id == "kontiki" || id == "kontiki-http" ? EditKind::kExact : EditKind::kOfTool;
}

AdminResult<PlannedEdit> plan_resource(const RequestContext& context, std::int8_t type,
                                       const std::string& name, std::vector<ConfigChange> asked,
                                       EditKind kind) {
  const metadata::Cluster& cluster = context.shard.cluster();
  const auto stored = stored_settings(cluster, type, name);
  if (!stored) return unexpected(stored.error());
  if (type == kTopicResource && metadata::is_internal_topic(name) &&
      !suits_internal_topic(*cluster.topic(name), asked))
    return unexpected(internal_topic(name));
  const auto unchanged = reveal_hidden(context.caller, name, **stored, asked);
  if (!unchanged) return unexpected(unchanged.error());
  MeantChanges meant = as_meant(type, **stored, std::move(asked), kind);
  std::erase_if(meant.changes, [&](const ConfigChange& change) {
    return unchanged->contains(change.name) &&
           change.operation == static_cast<std::int8_t>(ConfigOperation::kSet) &&
           change.value == (*stored)->at(change.name);
  });
  auto command = type == kBrokerResource  ? plan_for_broker(context.shard, name, meant.changes)
                 : type == kGroupResource ? plan_for_group(context.shard, name, meant.changes)
                                          : plan_for_topic(context, name, meant.changes);
  if (!command) return unexpected(command.error());
  PlannedEdit edit{.command = std::move(*command)};
  if (edit.command && ends_queue(**stored, *edit.command))
    edit.note = fmt::format(
        "The topic {} is not a queue any more, because {} has turned {} off. Its delayed jobs are ready "
        "now, and its failed jobs get no dead letter from the queue.",
        name, sender_of(context), metadata::kQueueEnable);
  else if (edit.command && type == kTopicResource &&
           risks_key_order(*cluster.topic(name), meant.changes, context.shard.options()))
    edit.note = fmt::format(
        "The ordered queue {} places keys by another rule now, because {} has changed {} or {}. If it has "
        "unfinished jobs, new jobs of their keys can overtake them.",
        name, sender_of(context), metadata::kQueuePartitioners, metadata::kKeyPartitioner);
  else if (!meant.spared.empty())
    edit.note = fmt::format(
        "A request of {} replaced all settings of {:?}. These settings of Kontiki stay: {}. A request that "
        "deletes only them resets them.",
        sender_of(context), name, fmt::join(meant.spared, ", "));
  return edit;
}

void carry_out(ShardContext& shard, PlannedEdit edit, bool only_checks,
               std::move_only_function<void(AdminError)> done) {
  const auto* change = std::get_if<metadata::SetTopicConfigs>(&*edit.command);
  const metadata::Topic* topic = change == nullptr ? nullptr : shard.cluster().topic(change->id);
  const bool moves_keys =
      topic != nullptr && changes_partitioner(*topic, metadata::changed(topic->configs, *change));
  auto go_on = [&shard, planned = std::move(edit), only_checks,
                then = std::move(done)](const AdminError& objection) mutable {
    if (objection.code != ErrorCode::kNone || only_checks) return then(objection);
    const bool is_of_group = std::holds_alternative<metadata::SetGroupConfigs>(*planned.command);
    const ClusterLimit limit = is_of_group ? ClusterLimit::kGroupSettings : ClusterLimit::kTopics;
    auto submitted = [limit, note = std::move(planned.note),
                      answer = std::move(then)](const SubmitResult& result) mutable {
      const AdminError error = explain(result, limit);
      if (error.code == ErrorCode::kNone && !note.empty()) log(LogLevel::kWarning, "{}", note);
      answer(error);
    };
    shard.submit(std::move(*planned.command), kAlterTimeoutUs, std::move(submitted));
  };
  if (!moves_keys) return go_on(AdminError());
  check_ordered_events(shard, *topic, KeyMove::kByPartitioner, std::move(go_on));
}

}  // namespace kontiki::broker
