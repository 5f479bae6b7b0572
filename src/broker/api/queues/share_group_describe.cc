// ShareGroupDescribe (API key 77): the state and the members of share groups.

#include "kafka/messages/share_group_describe.h"

#include "broker/api/groups/describe_consumers.h"
#include "broker/api/handlers.h"

#include <utility>

namespace kontiki::broker {
namespace {

using kafka::ShareGroupDescribeResponse;

ShareGroupDescribeResponse::Group show_share_group(const metadata::Cluster& cluster, std::string name,
                                                   group::GroupDescription& description) {
  const bool is_ours = description.protocol_type == group::kShareProtocolType;
  description.protocol_name = "simple";  // also without members
  return show_consumers<ShareGroupDescribeResponse::Group>(cluster, std::move(name), description,
                                                           is_ours ? "" : "This is no share group.");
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
