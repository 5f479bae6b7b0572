// ConsumerGroupDescribe (API key 69): groups whose coordinator assigns. Clients ask it first, and
// DescribeGroups for those that are not found here.

#include "kafka/messages/consumer_group_describe.h"

#include "broker/api/groups/describe_run.h"
#include "broker/api/handlers.h"

#include <utility>

namespace kontiki::broker {
namespace {

using ConsumerGroupDescribeResponse = kafka::ConsumerGroupDescribeResponse;

ConsumerGroupDescribeResponse::Assignment show(const metadata::Cluster& cluster,
                                               group::Partitions& partitions) {
  ConsumerGroupDescribeResponse::Assignment assignment;
  for (auto& [id, numbers] : partitions)
    if (const metadata::Topic* topic = cluster.topic(id))
      assignment.topic_partitions.push_back({id, topic->name, std::move(numbers)});
  return assignment;
}

ConsumerGroupDescribeResponse::Group show(const metadata::Cluster& cluster, std::string name,
                                          group::GroupDescription& description) {
  ConsumerGroupDescribeResponse::Group shown;
  shown.group_id = std::move(name);
  const bool is_other =
      description.error == group::Error::kNone &&
      (!description.is_of_consumers || description.protocol_type == group::kShareProtocolType);
  shown.error_code = code_of(is_other ? group::Error::kGroupIdNotFound : description.error);
  if (shown.error_code == kafka::ErrorCode::kGroupIdNotFound)
    shown.error_message = is_other ? "DescribeGroups knows this group." : "There is no such group.";
  if (shown.error_code != kafka::ErrorCode::kNone) return shown;
  shown.group_state = group::to_string(description.state);
  shown.group_epoch = shown.assignment_epoch = description.generation;
  shown.assignor_name = std::move(description.protocol_name);
  for (group::Consumer& consumer : description.consumers) {
    auto& member = shown.members.emplace_back();
    member.member_id = std::move(consumer.id);
    member.instance_id = std::move(consumer.instance_id);
    if (!consumer.rack_id.empty()) member.rack_id = std::move(consumer.rack_id);
    member.member_epoch = consumer.epoch;
    member.client_id = std::move(consumer.client_id);
    member.client_host = std::move(consumer.client_host);
    member.subscribed_topic_names.assign(consumer.topics.begin(), consumer.topics.end());
    if (!consumer.regex.empty()) member.subscribed_topic_regex = std::move(consumer.regex);
    member.assignment = show(cluster, consumer.assigned);
    member.target_assignment = show(cluster, consumer.target);
    member.member_type = 1;
  }
  return shown;
}

}  // namespace

void handle(const RequestContext& context, kafka::ConsumerGroupDescribeRequest request,
            Respond<ConsumerGroupDescribeResponse> respond) {
  ShardContext& shard = context.shard;
  describe_groups<ConsumerGroupDescribeResponse>(
      shard, std::move(request.group_ids), request.include_authorized_operations,
      [&shard](std::string name, group::GroupDescription& description) {
        return show(shard.cluster(), std::move(name), description);
      },
      std::move(respond));
}

}  // namespace kontiki::broker
