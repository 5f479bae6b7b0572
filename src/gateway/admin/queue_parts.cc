#include "gateway/admin/queue_parts.h"

#include "broker/api/permissions.h"
#include "broker/broker.h"
#include "kafka/dead_letter.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/settings/topic_configs.h"

namespace kontiki::gateway {
namespace {

QueueParts queue_parts_in(broker::ShardBroker& shard, const Identity& identity) {
  const auto caller = broker::caller_of(shard, identity.user, identity.groups, identity.remote);
  QueueParts parts;
  for (const auto& [name, topic] : shard.cluster().topics()) {
    if (!metadata::is_queue(topic.configs)) continue;
    if (caller != nullptr &&
        !caller->may(metadata::AclOperation::kDescribe, metadata::AclResource::kTopic, name))
      continue;
    parts.queues[name] = name;  // also if it takes the letters of another queue
    const std::string letters(metadata::topic_config_value(topic.configs, metadata::kQueueDeadLetters));
    if (!letters.empty()) parts.queues.emplace(letters, name);
    if (const auto* results = metadata::find_results_topic(shard.cluster(), name))
      parts.queues.emplace(results->name, name);
  }
  return parts;
}

}  // namespace

json::value QueueParts::of_topic(std::string_view topic) const {
  const auto found = queues.find(topic);
  return found == queues.end() ? json::value() : json::value(found->second);
}

json::value QueueParts::of_share_group(std::string_view group) const {
  if (const auto own = queues.find(group); own != queues.end() && own->second == group)
    return of_topic(group);
  if (!group.starts_with(kafka::kRedriveGroupPrefix)) return nullptr;
  return of_topic(group.substr(kafka::kRedriveGroupPrefix.size()));
}

Task<QueueParts> survey_queue_parts(Call& call) {
  return call.services.broker.ask<QueueParts>(
      [identity = call.client->identity()](broker::Broker& broker, const Setter<QueueParts>& set) {
        set(queue_parts_in(broker.shard(0), identity));
      });
}

}  // namespace kontiki::gateway
