#include "broker/admin/queue_plan.h"

#include "broker/admin/subscription_needs.h"
#include "kafka/dead_letter.h"
#include "kafka/partitioner.h"
#include "metadata/levels.h"
#include "metadata/move_targets.h"
#include "metadata/names.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/notes.h"
#include "metadata/settings/queue_partitioners.h"
#include "metadata/tiering.h"
#include "metadata/topic_links.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ErrorCode;
using metadata::AclOperation;

std::string letters_in(const metadata::Configs& configs) {
  return std::string(metadata::topic_config_value(configs, metadata::kQueueDeadLetters));
}

auto bad_dead_letters(std::string_view why) {
  return refused(ErrorCode::kInvalidConfig, fmt::format("{}: {}", metadata::kQueueDeadLetters, why));
}

kafka::CreateTopicsRequest::Topic one_partition_named(const std::string& name, std::size_t replicas) {
  kafka::CreateTopicsRequest::Topic wanted;
  wanted.name = name;
  wanted.num_partitions = 1;
  wanted.replication_factor = static_cast<std::int16_t>(replicas);
  return wanted;
}

// The topics that come with a queue have its number of replicas, and keep that number if the queue does.
void pass_choice_of_replicas_on(const metadata::Configs& of_queue, metadata::MakeQueue& command) {
  const auto note = of_queue.find(std::string(metadata::kChosenReplicasNote));
  if (note == of_queue.end()) return;
  for (metadata::CreateTopic& created : command.created) created.configs.insert(*note);
}

// A schedule never changes its partition. So an ordered queue takes no further partitioner that puts its key elsewhere.
AdminResult<void> check_places_of_schedules(const metadata::Cluster& cluster, const metadata::Topic& topic,
                                            const metadata::Configs& after) {
  const std::size_t width = topic.partitions.size();
  const auto before = metadata::partitioners_of_queue(topic.configs, width);
  for (const std::string_view rule : metadata::partitioners_of_queue(after, width)) {
    const auto partitioner = kafka::partitioner_named(rule);
    if (!partitioner || std::ranges::count(before, rule) > 0) continue;
    for (std::size_t number = 0; number < width; ++number) {
      const LogId partition = topic.partitions[number].log_id;
      for (const Index id : cluster.schedules().ids_in(partition)) {
        const std::string& name = cluster.schedules().find(partition, id)->name;
        const std::int32_t place = kafka::partition_of_key(*partitioner, as_bytes(name), width);
        if (std::cmp_equal(place, number)) continue;
        return refused(
            ErrorCode::kInvalidConfig,
            fmt::format(
                "The schedule {} adds its jobs to partition {}, but the ordered queue would allow the "
                "partitioner {}, which puts that key into partition {}. Delete the schedule, change "
                "the queue, and create the schedule again.",
                name, number, rule, place));
      }
    }
  }
  return {};
}

// Results that cannot reach their topic would stop the queue.
bool may_keep_auto_results(const metadata::Cluster& cluster, const std::string& queue) {
  const std::string name = metadata::results_topic(queue);
  if (cluster.level() < metadata::kLevelOfAutoResults || !metadata::is_valid_topic_name(name)) return false;
  const metadata::Topic* present = cluster.topic(name);
  return present == nullptr ||
         (!present->is_copy() && !metadata::check_results_topic(name, present->configs));
}

// A job may have set queue.unique.until, which excludes the time that the user chooses now.
void end_rival_of_unique_time(const metadata::Configs& stored, metadata::SetTopicConfigs& command) {
  const std::string until(metadata::kQueueUniqueUntil);
  if (metadata::topic_config_value(command.set, metadata::kQueueUnique) != "0" &&
      !command.set.contains(until) && stored.contains(until) && !std::ranges::contains(command.remove, until))
    command.remove.push_back(until);
}

}  // namespace

AdminResult<metadata::CommandBody> QueuePlanner::create(metadata::CreateTopic& topic, std::size_t shards) {
  if (auto message = metadata::check_queue(topic.configs, topic.configs, topic.partitions.size(),
                                           options_.group_defaults))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  if (!metadata::is_queue(topic.configs)) return checked(topic);
  if (const auto named = check_no_subscription_named(cluster_, topic.name); !named)
    return unexpected(named.error());
  metadata::complete_queue(topic.name, topic.configs);
  metadata::complete_new_queue_topic(topic.configs);
  // The default must not fail for a topic that an earlier queue has left, and that this user may not change.
  const std::string results = metadata::results_topic(topic.name);
  if (may_keep_auto_results(cluster_, topic.name) &&
      (cluster_.topic(results) == nullptr ||
       may_(AclOperation::kCreate, metadata::AclResource::kTopic, results)))
    topic.configs.emplace(metadata::kQueueResults, std::to_string(metadata::kAutoResults));
  metadata::MakeQueue command{.created = {topic}, .holds = {{topic.name, topic.id}}};
  command.shards = static_cast<std::uint16_t>(shards);
  const std::size_t replicas = topic.partitions.front().size();
  auto added = add_dead_letters(topic.name, letters_in(topic.configs), replicas, command);
  if (added) added = add_results(topic.name, topic.configs, replicas, command);
  if (!added) return unexpected(added.error());
  pass_choice_of_replicas_on(topic.configs, command);
  return checked(std::move(command));
}

AdminResult<metadata::CommandBody> QueuePlanner::change(metadata::SetTopicConfigs command) {
  const metadata::Topic& topic = *cluster_.topic(command.id);
  end_rival_of_unique_time(topic.configs, command);
  metadata::Configs after = metadata::changed(topic.configs, command);
  if (auto message =
          metadata::check_queue(after, command.set, topic.partitions.size(), options_.group_defaults))
    return refused(ErrorCode::kInvalidConfig, std::move(*message));
  if (metadata::queue_with_results_in(cluster_, topic.name) != nullptr)
    if (auto message = metadata::check_results_topic(topic.name, after))
      return refused(ErrorCode::kInvalidConfig, std::move(*message));
  // A value that has left the topic early would look like null.
  if (metadata::is_for_auto_results(cluster_, topic.name))
    for (const std::string_view name : {"retention.ms", "retention.bytes"})
      if (metadata::topic_config_value(after, name) != metadata::topic_config_value(topic.configs, name))
        return refused(
            ErrorCode::kInvalidConfig,
            fmt::format("The queue {} decides how long its results stay. Give it a time in {} instead.",
                        metadata::queue_of_results(topic.name), metadata::kQueueResults));
  if (const auto met = check_needs_of_subscriptions(cluster_, topic, after, options_.default_cleanup_policy);
      !met)
    return unexpected(met.error());
  if (!metadata::is_queue(after)) return checked(std::move(command));
  if (const auto named = check_no_subscription_named(cluster_, topic.name);
      !named && !metadata::is_queue(topic.configs))
    return unexpected(named.error());
  if (const auto placed = check_places_of_schedules(cluster_, topic, after); !placed)
    return unexpected(placed.error());
  // That group would never go on in a queue, and so keep every job.
  if (!metadata::is_queue(topic.configs) &&
      cluster_.subscriptions_of(topic.id).contains(kafka::redrive_group(topic.name)))
    return refused(
        ErrorCode::kInvalidConfig,
        "This topic has the dead letters of a queue, and cannot become a queue itself. Create another "
        "queue, and name it in queue.dead.letters.");

  // A default of queues takes the place of a setting that is reset.
  metadata::Configs defaults;
  metadata::complete_queue(topic.name, defaults);
  for (const auto& [name, value] : defaults) {
    if (!after.emplace(name, value).second) continue;
    command.set[name] = value;
    std::erase(command.remove, name);
  }
  const std::string target = letters_in(after);
  const bool is_new_target = !metadata::is_queue(topic.configs) || target != letters_in(topic.configs);
  const bool is_restored =
      command.set.contains(std::string(metadata::kQueueDeadLetters)) && cluster_.topic(target) == nullptr;
  const std::int64_t results_ms = metadata::results_ms_of(after);
  const bool changes_results =
      results_ms > 0 && (results_ms != metadata::results_ms_of(topic.configs) ||
                         metadata::has_auto_results(after) != metadata::has_auto_results(topic.configs));
  if (!is_new_target && !is_restored && !changes_results) return checked(std::move(command));

  metadata::MakeQueue made{.changed = {std::move(command)}, .holds = {{topic.name, topic.id}}};
  const std::size_t replicas = topic.partitions.front().target().size();
  AdminResult<void> added;
  if (!target.empty() && (is_new_target || is_restored)) {
    // Dead letters are copies of the records that the topic has.
    added = need(AclOperation::kRead, "read", topic.name);
    if (added) added = add_dead_letters(topic.name, target, replicas, made);
  }
  if (added && changes_results) added = add_results(topic.name, after, replicas, made);
  if (!added) return unexpected(added.error());
  pass_choice_of_replicas_on(topic.configs, made);
  return checked(std::move(made));
}

AdminResult<void> QueuePlanner::add_dead_letters(const std::string& queue, const std::string& target,
                                                 std::size_t replicas, metadata::MakeQueue& command) {
  if (target.empty()) return {};
  const bool is_own = target == metadata::own_dead_letter_topic(queue);
  const metadata::Topic* topic = cluster_.topic(target);
  if (topic == nullptr && is_own) return create_dead_letters(queue, replicas, command);
  if (auto may = need(AclOperation::kWrite, "write to", target); !may) return may;
  if (topic == nullptr)
    return bad_dead_letters(fmt::format("there is no topic \"{}\": create it first", target));
  // A queue gets the setting for dead letters below. The owner of any other topic has to set it.
  if (target != queue && !metadata::is_queue(topic->configs))
    if (const auto usable = metadata::dead_letter_target(cluster_, target); !usable)
      return bad_dead_letters(usable.error());

  metadata::SetTopicConfigs changed{.id = topic->id, .set = {}, .remove = {}};
  if (metadata::topic_config_value(topic->configs, metadata::kTakesDeadLetters) != "true")
    changed.set.emplace(metadata::kTakesDeadLetters, "true");
  if (!topic->configs.contains("retention.unfinished")) changed.set.emplace("retention.unfinished", "true");
  if (auto message = metadata::check_tiering(topic->configs, metadata::changed(topic->configs, changed)))
    return bad_dead_letters(*message);
  if (!changed.set.empty()) {
    if (auto may = need(AclOperation::kAlterConfigs, "change the settings of", target); !may) return may;
    command.changed.push_back(std::move(changed));
  }
  // The workers of a queue handle the letters in it.
  if (!metadata::is_queue(topic->configs)) command.holds.push_back({kafka::redrive_group(target), topic->id});
  return {};
}

AdminResult<void> QueuePlanner::create_dead_letters(const std::string& queue, std::size_t replicas,
                                                    metadata::MakeQueue& command) {
  const auto wanted = one_partition_named(metadata::own_dead_letter_topic(queue), replicas);
  if (!metadata::is_valid_topic_name(wanted.name))
    return refused(
        ErrorCode::kInvalidTopicException,
        fmt::format("The name of a queue has at most 245 characters, not {}, because its dead letters "
                    "are in the topic dlq.NAME.",
                    queue.size()));
  if (auto may = need(AclOperation::kCreate, "create", wanted.name); !may) return may;
  auto topic = topics_.create(wanted);
  if (!topic)
    return refused(topic.error().code, fmt::format("The topic {} for dead letters cannot be created. {}",
                                                   wanted.name, topic.error().message));
  topic->configs.emplace(metadata::kTakesDeadLetters, "true");
  topic->configs.emplace("retention.unfinished", "true");
  metadata::complete_new_queue_topic(topic->configs);
  command.holds.push_back({kafka::redrive_group(topic->name), topic->id});
  command.created.push_back(std::move(*topic));
  return {};
}

AdminResult<void> QueuePlanner::add_results(const std::string& queue, const metadata::Configs& configs,
                                            std::size_t replicas, metadata::MakeQueue& command) {
  const std::int64_t results_ms = metadata::results_ms_of(configs);
  if (results_ms == 0) return {};
  const bool is_auto = metadata::has_auto_results(configs);
  if (is_auto && cluster_.level() < metadata::kLevelOfAutoResults)
    return refused(
        ErrorCode::kInvalidConfig,
        fmt::format("{} must be a time until all brokers are upgraded, such as 86400000 for a day.",
                    metadata::kQueueResults));
  const std::string name = metadata::results_topic(queue);
  if (!metadata::is_valid_topic_name(name))
    return refused(
        ErrorCode::kInvalidTopicException,
        fmt::format(
            "The name of a queue with results has at most 241 characters, not {}, because they are in the topic results.NAME.",
            queue.size()));
  // The first result creates the topic. The queue's creator needs no right for it.
  const metadata::Topic* present = cluster_.topic(name);
  const bool is_fit = present == nullptr || (may_keep_auto_results(cluster_, queue) &&
                                             metadata::topic_config_value(present->configs, "retention.ms") ==
                                                 std::to_string(results_ms));
  if (is_auto && is_fit) return {};
  if (const auto allowed = may_(AclOperation::kCreate, metadata::AclResource::kTopic, name); !allowed)
    return refused(ErrorCode::kTopicAuthorizationFailed,
                   fmt::format("The results of the queue need the topic {}: {}.", name, allowed.error()));
  if (present != nullptr) {
    if (present->is_copy()) return refused(ErrorCode::kPolicyViolation, metadata::copy_refusal(name));
    if (!metadata::takes_results(present->configs))
      return refused(
          ErrorCode::kInvalidConfig,
          fmt::format(
              "{}: the results need the name \"{}\", but another topic has it: delete that topic, or give the queue another name",
              metadata::kQueueResults, name));
    if (auto message = metadata::check_results_topic(name, present->configs))
      return refused(ErrorCode::kInvalidConfig, std::move(*message));
    command.changed.push_back(
        {.id = present->id, .set = {{"retention.ms", std::to_string(results_ms)}}, .remove = {}});
    return {};
  }
  // The planner of topics still sees the queue's old rule, which may reserve the name and has another time.
  auto wanted = one_partition_named(name, replicas);
  wanted.configs.push_back({std::string(metadata::kTakesResults), "true"});
  auto topic = topics_.create(wanted);
  if (!topic)
    return refused(topic.error().code, fmt::format("The topic {} for results cannot be created. {}", name,
                                                   topic.error().message));
  topic->configs.erase("retention.ms");
  metadata::complete_results_topic(results_ms, topic->configs);
  command.created.push_back(std::move(*topic));
  return {};
}

AdminResult<void> QueuePlanner::need(AclOperation operation, std::string_view verb,
                                     const std::string& topic) const {
  const auto allowed = may_(operation, metadata::AclResource::kTopic, topic);
  if (allowed) return {};
  return refused(ErrorCode::kTopicAuthorizationFailed,
                 fmt::format("The dead letters of the queue take the right to {} the topic {}: {}.", verb,
                             topic, allowed.error()));
}

AdminResult<metadata::CommandBody> QueuePlanner::checked(metadata::CommandBody command) const {
  if (const auto broken = metadata::broken_link(cluster_, command)) {
    const bool names_source =
        may_(AclOperation::kDescribe,
             broken->link.kind == metadata::TopicLink::Kind::kLettersOfGroup ? metadata::AclResource::kGroup
                                                                             : metadata::AclResource::kTopic,
             broken->link.source)
            .has_value();
    return refused(ErrorCode::kInvalidConfig, metadata::explain_link(*broken, names_source));
  }
  if (const auto error = cluster_.check(command); error != metadata::Error::kNone)
    return unexpected(explain(error));
  return command;
}

}  // namespace kontiki::broker
