// DescribeGroups (API key 15): the state and the members of consumer groups. Consumers to which the
// coordinator assigns are shown as if they had done it themselves, for tools that do not know
// ConsumerGroupDescribe.

#include "kafka/messages/describe_groups.h"

#include "broker/api/groups/describe_run.h"
#include "broker/api/handlers.h"
#include "kafka/messages/consumer_protocol.h"

#include <utility>

namespace kontiki::broker {
namespace {

using ShownGroup = kafka::DescribeGroupsResponse::Group;

constexpr std::int16_t kNotFoundSince = 6;  // before, a group that does not exist is Dead, without an error

Slice subscription_of(const group::Consumer& consumer) {
  kafka::ConsumerProtocolSubscription subscription;
  subscription.topics.assign(consumer.topics.begin(), consumer.topics.end());
  return kafka::encode_embedded(subscription, 0);
}

Slice assignment_of(const metadata::Cluster& cluster, group::Consumer& consumer) {
  kafka::ConsumerProtocolAssignment assignment;
  for (auto& [id, numbers] : consumer.assigned)
    if (const metadata::Topic* topic = cluster.topic(id))
      assignment.assigned_partitions.push_back({topic->name, std::move(numbers)});
  return kafka::encode_embedded(assignment, 0);
}

ShownGroup show(const metadata::Cluster& cluster, std::string name, group::GroupDescription& description,
                std::int16_t version) {
  ShownGroup shown;
  shown.group_id = std::move(name);
  if (description.protocol_type == group::kShareProtocolType)
    description.error = group::Error::kGroupIdNotFound;
  shown.error_code = code_of(description.error);
  if (description.error == group::Error::kGroupIdNotFound) {
    shown.group_state = group::to_string(group::State::kDead);
    shown.error_message = "There is no such group.";
    if (version < kNotFoundSince) shown.error_code = kafka::ErrorCode::kNone;
  }
  if (description.error != group::Error::kNone) return shown;
  shown.group_state = group::to_string(description.state);
  shown.protocol_type = std::move(description.protocol_type);
  shown.protocol_data = std::move(description.protocol_name);
  const auto add = [&](auto& member, Slice metadata, Slice assignment) {
    shown.members.push_back({std::move(member.id), std::move(member.instance_id), std::move(member.client_id),
                             std::move(member.client_host), std::move(metadata), std::move(assignment)});
  };
  for (std::size_t i = 0; i < description.members.size(); ++i)
    add(description.members[i], std::move(description.metadata[i]),
        std::move(description.members[i].assignment));
  for (group::Consumer& consumer : description.consumers)
    add(consumer, subscription_of(consumer), assignment_of(cluster, consumer));
  return shown;
}

}  // namespace

void handle(const RequestContext& context, kafka::DescribeGroupsRequest request,
            Respond<kafka::DescribeGroupsResponse> respond) {
  ShardContext& shard = context.shard;
  describe_groups<kafka::DescribeGroupsResponse>(
      shard, std::move(request.groups), request.include_authorized_operations,
      [&shard, version = context.version()](std::string name, group::GroupDescription& description) {
        return show(shard.cluster(), std::move(name), description, version);
      },
      std::move(respond));
}

}  // namespace kontiki::broker
