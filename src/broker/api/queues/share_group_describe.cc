// ShareGroupDescribe (API key 77): the state and the members of share groups.

#include "kafka/messages/share_group_describe.h"

#include "broker/api/groups/describe_run.h"
#include "broker/api/handlers.h"

#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ShareGroupDescribeResponse;

ShareGroupDescribeResponse::Group show_share_group(const metadata::Cluster& cluster, std::string name,
                                                   group::GroupDescription& description) {
  ShareGroupDescribeResponse::Group shown;
  shown.group_id = std::move(name);
  const bool is_other =
      description.error == group::Error::kNone && description.protocol_type != group::kShareProtocolType;
  shown.error_code = code_of(is_other ? group::Error::kGroupIdNotFound : description.error);
  if (shown.error_code == kafka::ErrorCode::kGroupIdNotFound)
    shown.error_message = is_other ? "This is no share group." : "There is no such group.";
  if (shown.error_code != kafka::ErrorCode::kNone) return shown;
  shown.group_state = group::to_string(description.state);
  shown.group_epoch = shown.assignment_epoch = description.generation;
  shown.assignor_name = "simple";
  for (group::Consumer& consumer : description.consumers) {
    auto& member = shown.members.emplace_back();
    member.member_id = std::move(consumer.id);
    if (!consumer.rack_id.empty()) member.rack_id = std::move(consumer.rack_id);
    member.member_epoch = consumer.epoch;
    member.client_id = std::move(consumer.client_id);
    member.client_host = std::move(consumer.client_host);
    member.subscribed_topic_names.assign(consumer.topics.begin(), consumer.topics.end());
    for (auto& [id, numbers] : consumer.assigned)
      if (const metadata::Topic* topic = cluster.topic(id))
        member.assignment.topic_partitions.push_back({id, topic->name, std::move(numbers)});
  }
  return shown;
}

}  // namespace

void handle(const RequestContext& context, kafka::ShareGroupDescribeRequest request,
            Respond<ShareGroupDescribeResponse> respond) {
  ShardContext& shard = context.shard;
  describe_groups<ShareGroupDescribeResponse>(
      shard, std::move(request.group_ids), request.include_authorized_operations,
      [&shard](std::string name, group::GroupDescription& description) {
        return show_share_group(shard.cluster(), std::move(name), description);
      },
      std::move(respond));
}

}  // namespace kontiki::broker
