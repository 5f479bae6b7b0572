// DescribeTies (API key 32055). Any broker takes it.

#include "kafka/messages/describe_ties.h"

#include "broker/api/handlers.h"
#include "broker/shard/live_settings.h"
#include "broker/shard/shard_context.h"
#include "metadata/queues.h"
#include "metadata/result_topics.h"
#include "metadata/topic_links.h"

#include <set>

namespace kontiki::broker {
namespace {

std::vector<kafka::LetterSource> letter_sources_of(ShardContext& shard, const std::string& target) {
  const metadata::Cluster& cluster = shard.cluster();
  std::vector<kafka::LetterSource> sources;
  std::set<std::string> groups;
  for (const metadata::TopicLink& link : cluster.links().to(target)) {
    if (link.kind == metadata::TopicLink::Kind::kLettersOfGroup) groups.insert(link.source);
    const metadata::Topic* queue = cluster.topic(link.source);
    if (link.kind != metadata::TopicLink::Kind::kLettersOfQueue || queue == nullptr) continue;
    sources.push_back({link.source, link.source});
    for (const auto& [group, hold] : cluster.subscriptions_of(queue->id))
      if (group != link.source) sources.push_back({link.source, group});
  }
  // A group that has its dead-letter topic from the broker's default has no link.
  if (const std::string prefix = metadata::own_dead_letter_topic(""); target.starts_with(prefix))
    if (const std::string group = target.substr(prefix.size());
        group_settings(cluster, group, shard.options()).dead_letter_topic == target)
      groups.insert(group);
  for (const std::string& group : groups)
    for (const auto& [name, topic] : cluster.topics())
      if (cluster.subscriptions_of(topic.id).contains(group) && !metadata::is_queue(topic.configs))
        sources.push_back({name, group});
  return sources;
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeTiesRequest request,
            Respond<kafka::DescribeTiesResponse> respond) {
  const metadata::Cluster& cluster = context.shard.cluster();
  if (request.topics.size() > kafka::DescribeTiesRequest::kTopicsMax) {
    context.shard.count_error(kafka::ErrorCode::kInvalidRequest);
    return respond({.error_code = kafka::ErrorCode::kInvalidRequest});
  }
  kafka::DescribeTiesResponse response;
  for (const std::string& name : std::set<std::string>(request.topics.begin(), request.topics.end())) {
    if (request.wants_letter_sources) {
      response.topics.push_back({.topic = name, .letter_sources = letter_sources_of(context.shard, name)});
      continue;
    }
    const metadata::Topic* topic = cluster.topic(name);
    if (topic == nullptr) continue;
    kafka::TopicTies& ties = response.topics.emplace_back();
    ties.topic = name;
    for (const auto& [group, hold] : cluster.subscriptions_of(topic->id)) ties.readers.push_back(group);
    for (const metadata::TopicLink& link : cluster.links().to(name))
      if (link.kind == metadata::TopicLink::Kind::kLettersOfQueue) ties.senders.push_back(link.source);
    ties.has_results = metadata::find_results_topic(cluster, name) != nullptr;
    if (topic->copy) ties.earlier_ids = topic->copy->lineage();
  }
  respond(response);
}

}  // namespace kontiki::broker
