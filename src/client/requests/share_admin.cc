#include "client/requests/share_admin.h"

#include "client/connection/client.h"
#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/share_group_describe.h"

#include <fmt/format.h>

#include <optional>

namespace kontiki::client {

Outcome<void> require_share_groups(Routes& routes) {
  const auto version = routes.version_max(kafka::ApiKey::kShareFetch);
  if (!version) return unexpected(version.error());
  if (*version >= 2) return {};
  return failed(ExitCode::kRefused,
                "this cluster does not offer share groups; run every broker with --share-groups true");
}

Outcome<GroupInfo> describe_share_group(Routes& routes, const std::string& group) {
  GroupInfo info;
  const auto attempt = [&](const BrokerInfo& coordinator) -> Answered {
    const auto answer = routes.to(coordinator).call(kafka::ShareGroupDescribeRequest{{group}}, 1);
    if (!answer || answer->groups.empty()) return std::nullopt;
    const auto& found = answer->groups.front();
    info = {group, found.group_state, std::string(kShareType), found.assignor_name, coordinator, {}};
    for (const auto& member : found.members) {
      info.members.push_back({member.member_id,
                              {},
                              member.client_id,
                              member.client_host.substr(member.client_host.starts_with('/') ? 1 : 0),
                              {}});
      for (const auto& topic : member.assignment.topic_partitions)
        info.members.back().assigned[topic.topic_name] = topic.partitions;
    }
    return found.error_code;
  };
  const auto done =
      routes.at_coordinator(CoordinatorOf::kGroup, group, fmt::format("describe group '{}'", group), attempt);
  if (!done) return unexpected(done.error());
  return info;
}

Outcome<std::vector<GroupOffset>> share_offsets(Routes& routes, const std::string& group) {
  kafka::DescribeShareGroupOffsetsRequest request;
  request.groups.push_back({group, std::nullopt});
  std::vector<GroupOffset> all;
  const auto attempt = [&](const BrokerInfo& coordinator) -> Answered {
    const auto answer = routes.to(coordinator).call(request, 1);
    if (!answer || answer->groups.empty()) return std::nullopt;
    all.clear();
    for (const auto& topic : answer->groups.front().topics)
      for (const auto& one : topic.partitions) {
        if (one.error_code != kafka::ErrorCode::kNone) return one.error_code;
        if (one.start_offset >= 0)
          all.push_back({topic.topic_name, one.partition_index, one.start_offset, "", one.lag});
      }
    return answer->groups.front().error_code;
  };
  const auto done = routes.at_coordinator(CoordinatorOf::kGroup, group,
                                          fmt::format("read the offsets of group '{}'", group), attempt);
  if (!done) return unexpected(done.error());
  return all;
}

Outcome<void> set_share_offsets(Routes& routes, const std::string& group,
                                const std::vector<GroupOffset>& offsets) {
  kafka::AlterShareGroupOffsetsRequest request{group, {}};
  for (const GroupOffset& offset : offsets) {
    if (request.topics.empty() || request.topics.back().topic_name != offset.topic)
      request.topics.push_back({offset.topic, {}});
    request.topics.back().partitions.push_back({offset.partition, offset.offset});
  }
  const auto attempt = [&](const BrokerInfo& coordinator) -> Answered {
    const auto answer = routes.to(coordinator).call(request, 0);
    if (!answer) return std::nullopt;
    for (const auto& topic : answer->responses)
      for (const auto& one : topic.partitions)
        if (one.error_code != kafka::ErrorCode::kNone) return one.error_code;
    return answer->error_code;
  };
  return routes.at_coordinator(CoordinatorOf::kGroup, group,
                               fmt::format("set the offsets of group '{}'", group), attempt);
}

}  // namespace kontiki::client
