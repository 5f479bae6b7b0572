#include "client/requests/group_admin.h"

#include "client/requests/share_admin.h"
#include "kafka/messages/consumer_protocol.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_fetch.h"

#include <fmt/format.h>

#include <algorithm>
#include <tuple>

namespace kontiki::client {
namespace {

using kafka::ErrorCode;

// Versions that every broker of the last years serves, and that say all that is shown.
constexpr std::int16_t kListGroups = 4;
constexpr std::int16_t kDescribeGroups = 5;
constexpr std::int16_t kOffsetFetch = 7;
constexpr std::int16_t kOffsetCommit = 8;
constexpr std::int16_t kDeleteGroups = 2;

GroupInfo info_of(const kafka::DescribeGroupsResponse::Group& from, const BrokerInfo& coordinator) {
  GroupInfo info{from.group_id, from.group_state, from.protocol_type, from.protocol_data, coordinator, {}};
  for (const auto& member : from.members) {
    GroupMember& to = info.members.emplace_back();
    to.id = member.member_id;
    to.instance_id = member.group_instance_id;
    to.client_id = member.client_id;
    to.host = member.client_host.starts_with('/') ? member.client_host.substr(1) : member.client_host;
    // Other kinds of groups have assignments of their own.
    if (from.protocol_type != "consumer") continue;
    const auto assigned = kafka::decode_embedded<kafka::ConsumerProtocolAssignment>(member.member_assignment);
    if (!assigned) continue;
    for (const auto& topic : assigned->assigned_partitions) {
      auto& partitions = to.assigned[topic.topic];
      partitions.insert(partitions.end(), topic.partitions.begin(), topic.partitions.end());
      std::sort(partitions.begin(), partitions.end());
    }
  }
  return info;
}

}  // namespace

Outcome<void> GroupAdmin::at_coordinator(const std::string& group, std::string_view verb,
                                         const Routes::BrokerAttempt& attempt) {
  return routes_.at_coordinator(CoordinatorOf::kGroup, group, fmt::format("{} group '{}'", verb, group),
                                attempt);
}

Outcome<std::vector<GroupInfo>> GroupAdmin::list() {
  std::map<std::string, GroupInfo> by_name;
  const auto done = routes_.at_every_broker("list the groups", [&](const BrokerInfo& broker) -> Answered {
    const auto listed = routes_.to(broker).call(kafka::ListGroupsRequest{}, kListGroups);
    if (!listed) return std::nullopt;
    kafka::DescribeGroupsRequest request;
    for (const auto& group : listed->groups) {
      by_name[group.group_id] = {group.group_id, group.group_state, group.protocol_type, "", broker, {}};
      if (group.protocol_type != kShareType) request.groups.push_back(group.group_id);
    }
    if (request.groups.empty()) return listed->error_code;
    const auto described = routes_.to(broker).call(request, kDescribeGroups);
    if (!described) return std::nullopt;
    for (const auto& group : described->groups) {
      if (kafka::is_retriable(group.error_code)) return group.error_code;
      if (group.error_code == ErrorCode::kNone && group.group_state != "Dead")
        by_name[group.group_id] = info_of(group, broker);
    }
    return listed->error_code;
  });
  if (!done) return unexpected(done.error());
  std::vector<GroupInfo> all;
  for (auto& [name, listed] : by_name) {
    auto group = listed.is_share() ? describe_share_group(routes_, name) : std::move(listed);
    if (group)
      all.push_back(std::move(*group));
    else if (group.error().code != ExitCode::kNotFound)
      return unexpected(group.error());
  }
  return all;
}

Outcome<GroupInfo> GroupAdmin::describe(const std::string& group) {
  GroupInfo info;
  const auto done = at_coordinator(group, "describe", [&](const BrokerInfo& coordinator) -> Answered {
    kafka::DescribeGroupsRequest request;
    request.groups = {group};
    const auto answer = routes_.to(coordinator).call(request, kDescribeGroups);
    if (!answer || answer->groups.empty()) return std::nullopt;
    const auto& only = answer->groups.front();
    // How versions before 6 say that there is none.
    if (only.error_code == ErrorCode::kNone && only.group_state == "Dead") return ErrorCode::kGroupIdNotFound;
    info = info_of(only, coordinator);
    return only.error_code;
  });
  if (done) return info;
  if (done.error().code == ExitCode::kNotFound && require_share_groups(routes_))
    return describe_share_group(routes_, group);
  return unexpected(done.error());
}

Outcome<std::vector<GroupOffset>> GroupAdmin::offsets(const GroupInfo& group) {
  if (group.is_share()) return share_offsets(routes_, group.name);
  std::vector<GroupOffset> all;
  // Without require_stable, an open transaction does not hide the offset that was committed before it.
  kafka::OffsetFetchRequest request;
  request.group_id = group.name;
  request.topics.reset();
  const auto done =
      at_coordinator(group.name, "read the offsets of", [&](const BrokerInfo& coordinator) -> Answered {
        const auto answer = routes_.to(coordinator).call(request, kOffsetFetch);
        if (!answer) return std::nullopt;
        all.clear();
        for (const auto& topic : answer->topics)
          for (const auto& p : topic.partitions) {
            if (p.error_code != ErrorCode::kNone) return p.error_code;
            all.push_back({topic.name, p.partition_index, p.committed_offset, p.metadata.value_or("")});
          }
        return answer->error_code;
      });
  if (!done) return unexpected(done.error());
  std::sort(all.begin(), all.end(), [](const GroupOffset& a, const GroupOffset& b) {
    return std::tie(a.topic, a.partition) < std::tie(b.topic, b.partition);
  });
  return all;
}

Outcome<void> GroupAdmin::commit(const GroupInfo& group, const std::vector<GroupOffset>& offsets) {
  if (group.is_share()) return set_share_offsets(routes_, group.name, offsets);
  kafka::OffsetCommitRequest request;
  request.group_id = group.name;
  for (const GroupOffset& offset : offsets) {
    if (request.topics.empty() || request.topics.back().name != offset.topic)
      request.topics.emplace_back().name = offset.topic;
    auto& partition = request.topics.back().partitions.emplace_back();
    partition.partition_index = offset.partition;
    partition.committed_offset = offset.offset;
    partition.committed_metadata = offset.metadata;
  }
  return at_coordinator(group.name, "set the offsets of", [&](const BrokerInfo& coordinator) -> Answered {
    const auto answer = routes_.to(coordinator).call(request, kOffsetCommit);
    if (!answer) return std::nullopt;
    for (const auto& topic : answer->topics)
      for (const auto& partition : topic.partitions)
        if (partition.error_code != ErrorCode::kNone) return partition.error_code;
    return ErrorCode::kNone;
  });
}

Outcome<void> GroupAdmin::remove(const std::string& group) {
  kafka::DeleteGroupsRequest request;
  request.groups_names = {group};
  bool may_be_done = false;  // by a try whose coordinator died, or lost its lead, before it could say so
  return at_coordinator(group, "delete", [&](const BrokerInfo& coordinator) -> Answered {
    const auto answer = routes_.to(coordinator).call(request, kDeleteGroups);
    const bool is_answered = answer && !answer->results.empty();
    const ErrorCode error = is_answered ? answer->results.front().error_code : ErrorCode::kNotCoordinator;
    if (error == ErrorCode::kGroupIdNotFound && may_be_done) return ErrorCode::kNone;
    may_be_done |= error == ErrorCode::kNotCoordinator;
    return is_answered ? std::optional(error) : std::nullopt;
  });
}

}  // namespace kontiki::client
