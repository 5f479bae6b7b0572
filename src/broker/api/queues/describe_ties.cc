// DescribeTies (API key 32055). Any broker takes it.

#include "kafka/messages/describe_ties.h"

#include "broker/api/handlers.h"
#include "broker/shard/shard_context.h"
#include "metadata/result_topics.h"
#include "metadata/topic_links.h"

#include <set>

namespace kontiki::broker {

void handle(const RequestContext& context, kafka::DescribeTiesRequest request,
            Respond<kafka::DescribeTiesResponse> respond) {
  const metadata::Cluster& cluster = context.shard.cluster();
  if (request.topics.size() > kafka::DescribeTiesRequest::kTopicsMax) {
    context.shard.count_error(kafka::ErrorCode::kInvalidRequest);
    return respond({.error_code = kafka::ErrorCode::kInvalidRequest});
  }
  kafka::DescribeTiesResponse response;
  for (const std::string& name : std::set<std::string>(request.topics.begin(), request.topics.end())) {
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
