#include "broker/api/topic_ids.h"

#include "kafka/messages/fetch.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_fetch.h"
#include "kafka/messages/produce.h"
#include "metadata/cluster.h"

namespace kontiki::broker {
namespace {

template <class Topic>
void name_each(const metadata::Cluster& cluster, std::vector<Topic>& topics, std::string Topic::* name) {
  for (Topic& topic : topics) {
    if (topic.topic_id.is_zero()) continue;
    if (const metadata::Topic* known = cluster.topic(topic.topic_id)) topic.*name = known->name;
  }
}

}  // namespace

void name_topics(const metadata::Cluster& cluster, kafka::ProduceRequest& request) {
  name_each(cluster, request.topic_data, &kafka::ProduceRequest::Topic::name);
}

void name_topics(const metadata::Cluster& cluster, kafka::FetchRequest& request) {
  name_each(cluster, request.topics, &kafka::FetchRequest::Topic::topic);
}

void name_topics(const metadata::Cluster& cluster, kafka::OffsetCommitRequest& request) {
  name_each(cluster, request.topics, &kafka::OffsetCommitRequest::Topic::name);
}

void name_topics(const metadata::Cluster& cluster, kafka::OffsetFetchRequest& request) {
  for (auto& group : request.groups)
    if (group.topics) name_each(cluster, *group.topics, &kafka::OffsetFetchRequest::Topic::name);
}

}  // namespace kontiki::broker
