#include "broker/api/queues/redrive_targets.h"

#include "broker/intake/key_places.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/shard_context.h"
#include "kafka/partitioner.h"
#include "metadata/mirrors.h"
#include "metadata/names.h"
#include "metadata/settings/key_partitioner.h"
#include "metadata/subscriptions.h"

#include <fmt/format.h>

namespace kontiki::broker {

using kafka::ErrorCode;

Result<const metadata::Topic*, RedriveTargets::Refusal> RedriveTargets::topic_for(
    const std::string& name, metadata::AclOperation operation) const {
  if (name.empty())
    return unexpected(Refusal{ErrorCode::kInvalidTopicException, "its headers name no topic"});
  if (caller_ != nullptr && !caller_->may(operation, metadata::AclResource::kTopic, name))
    return unexpected(Refusal{ErrorCode::kTopicAuthorizationFailed, caller_->denial()});
  if (metadata::is_internal_topic(name))
    return unexpected(
        Refusal{ErrorCode::kInvalidTopicException, fmt::format("topic '{}' is internal", name)});
  if (const metadata::Topic* topic = shard_.cluster().topic(name)) return topic;
  const bool is_own_target = operation == metadata::AclOperation::kWrite && request_.target_topic.empty();
  const char* advice =
      is_own_target ? "; create that queue or topic again, or name another one with --to" : "";
  return unexpected(Refusal{.error = ErrorCode::kUnknownTopicOrPartition,
                            .message = fmt::format("there is no topic '{}'{}", name, advice),
                            .is_orphan = is_own_target || operation == metadata::AclOperation::kRead});
}

// The target takes a moved batch unseen, so its rules are checked here.
Result<RedriveTargets::Target, RedriveTargets::Refusal> RedriveTargets::target_of(
    const RedrivenLetter& whole, const RecordBatchView::Record& content) const {
  const kafka::DeadLetter& letter = whole.facts;
  const std::string& name = request_.target_topic.empty() ? letter.topic : request_.target_topic;
  const auto topic = topic_for(name, metadata::AclOperation::kWrite);
  if (!topic) return unexpected(topic.error());
  if ((*topic)->is_copy())
    return unexpected(Refusal{ErrorCode::kPolicyViolation, metadata::copy_refusal(name)});
  const metadata::TopicSettings settings = topic_settings((*topic)->configs, shard_.options());
  if (settings.is_compacted && !content.key)
    return unexpected(
        Refusal{ErrorCode::kInvalidRecord, fmt::format("it has no key, and topic '{}' is compacted", name)});
  const auto& partitions = (*topic)->partitions;
  const bool goes_home =
      name == letter.topic && letter.partition >= 0 && letter.partition < std::ssize(partitions);
  const auto partitioner = kafka::partitioner_named(metadata::key_partitioner_of((*topic)->configs));
  std::size_t number =
      static_cast<std::size_t>(goes_home ? letter.partition : request_.partition) % partitions.size();
  if (const auto places = intake::KeyPlaces::of(shard_.cluster(), **topic); places && content.key)
    number = static_cast<std::size_t>(places->partition_of(*content.key));
  else if (!goes_home && content.key)
    number = static_cast<std::size_t>(kafka::partition_of_key(
        partitioner.value_or(kafka::Partitioner::kCrc32), *content.key, partitions.size()));
  if (request_.target_topic.empty() && metadata::names_subscription(**topic, letter.group) &&
      !shard_.cluster().subscriptions_of((*topic)->id).contains(letter.group))
    return unexpected(Refusal{
        .error = ErrorCode::kGroupIdNotFound,
        .message = fmt::format(
            "its subscription '{}' does not exist, so nobody would get it; create that again, or send the "
            "letter to all subscriptions with --to {}",
            letter.group, name),
        .is_orphan = true});
  // If the group does not read the topic any more, the operator can name the topic to reach all groups.
  const bool is_for_its_group =
      name == letter.topic && (shard_.cluster().subscriptions_of((*topic)->id).contains(letter.group) ||
                               (whole.mover != kNoProducer && request_.target_topic.empty()));
  return Target{partitions[number].log_id, static_cast<std::size_t>(settings.max_message_bytes),
                settings.queue, is_for_its_group ? letter.group : "", *topic};
}

}  // namespace kontiki::broker
