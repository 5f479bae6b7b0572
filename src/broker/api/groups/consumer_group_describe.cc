// ConsumerGroupDescribe (API key 69): groups whose coordinator assigns. Clients ask it first, and
// DescribeGroups for those that are not found here.

#include "kafka/messages/consumer_group_describe.h"

#include "broker/api/groups/describe_consumers.h"
#include "broker/api/handlers.h"

#include <utility>

namespace kontiki::broker {
namespace {

using ConsumerGroupDescribeResponse = kafka::ConsumerGroupDescribeResponse;

ConsumerGroupDescribeResponse::Group show(const metadata::Cluster& cluster, std::string name,
                                          group::GroupDescription& description) {
  const bool is_ours = description.is_of_consumers && description.protocol_type != group::kShareProtocolType;
  auto shown = show_consumers<ConsumerGroupDescribeResponse::Group>(
      cluster, std::move(name), description, is_ours ? "" : "DescribeGroups knows this group.");
  for (std::size_t i = 0; i < shown.members.size(); ++i) {
    auto& member = shown.members[i];
    group::Consumer& consumer = description.consumers[i];
    member.instance_id = std::move(consumer.instance_id);
    if (!consumer.regex.empty()) member.subscribed_topic_regex = std::move(consumer.regex);
    show_partitions(cluster, consumer.target, member.target_assignment);
    member.member_type = consumer.classic ? 0 : 1;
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
