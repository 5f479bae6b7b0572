#include "kafka_client/groups.h"

#include "kafka/dead_letter.h"
#include "kafka/messages/consumer_group_describe.h"
#include "kafka/messages/consumer_protocol.h"
#include "kafka/messages/delete_groups.h"
#include "kafka/messages/describe_groups.h"
#include "kafka/messages/list_groups.h"
#include "kafka/messages/share_group_describe.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <utility>

namespace kontiki::kafka_client {
namespace {

template <class Described>
Group::Member member_from(const Described& member) {
  return {member.member_id, member.client_id,
          member.client_host.substr(member.client_host.starts_with('/') ? 1 : 0)};
}

// Of the two kinds whose coordinator assigns the partitions.
template <class Described>
void take_members(const Described& found, Group& group) {
  group.state = found.group_state;
  group.protocol_type = group.type;
  group.protocol = found.assignor_name;
  for (const auto& member : found.members) {
    auto& partitions = group.members.emplace_back(member_from(member)).partitions;
    if constexpr (requires { member.instance_id; }) group.members.back().instance_id = member.instance_id;
    for (const auto& topic : member.assignment.topic_partitions)
      for (const std::int32_t number : topic.partitions) partitions.push_back({topic.topic_name, number});
  }
}

void take_members(const kafka::DescribeGroupsResponse::Group& found, Group& group) {
  group.state = found.group_state;
  group.protocol_type = found.protocol_type;
  group.protocol = found.protocol_data;
  for (const auto& member : found.members) {
    auto& partitions = group.members.emplace_back(member_from(member)).partitions;
    group.members.back().instance_id = member.group_instance_id;
    const auto assignment =
        kafka::decode_embedded<kafka::ConsumerProtocolAssignment>(member.member_assignment);
    if (found.protocol_type != "consumer" || !assignment) continue;
    for (const auto& topic : assignment->assigned_partitions)
      for (const std::int32_t number : topic.partitions) partitions.push_back({topic.topic, number});
  }
}

// One request for all groups of this type. They have one coordinator.
template <class Request>
Task<> add_members(Client& client, std::vector<std::string> Request::* names, std::string_view type,
                   std::vector<Group>& groups) {
  Request request;
  std::map<std::string, Group*> asked;
  for (Group& group : groups)
    if (group.type == type) {
      (request.*names).push_back(group.name);
      asked[group.name] = &group;
    }
  if (asked.empty()) co_return;
  const auto response = co_await client.call(groups.front().coordinator, request);
  for (const auto& found : response.groups) {
    if (kafka::is_retriable(found.error_code)) co_await check(found.error_code, "list the groups");
    if (found.error_code == kafka::ErrorCode::kNone && found.group_state != "Dead" &&
        asked.contains(found.group_id))
      take_members(found, *asked[found.group_id]);
  }
}

Task<std::vector<Group>> groups_at(Client& client, std::int32_t node, const std::string& filter,
                                   bool with_offsets) {
  const kafka::ListGroupsRequest request;
  const auto response = co_await client.call(node, request);
  co_await check(response.error_code, "list the groups");
  std::vector<Group> groups;
  std::vector<std::string> share_names;
  std::vector<std::string> other_names;
  for (const auto& one : response.groups) {
    if (!one.group_id.contains(filter)) continue;
    Group& group = groups.emplace_back(Group{one.group_id, one.group_type, one.group_state, node});
    for (char& c : group.type) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    if (group.type.empty()) group.type = "classic";  // Kafka before 3.8 has no others
    group.protocol_type = one.protocol_type;
    if (with_offsets) (group.is_share() ? share_names : other_names).push_back(group.name);
  }
  auto offsets = co_await offsets_of_groups(client, node, other_names, false);
  auto share_offsets = co_await offsets_of_groups(client, node, share_names, true);
  offsets.merge(share_offsets);
  for (Group& group : groups) group.offsets = std::move(offsets[group.name]);
  co_await add_members(client, &kafka::DescribeGroupsRequest::groups, "classic", groups);
  co_await add_members(client, &kafka::ConsumerGroupDescribeRequest::group_ids, "consumer", groups);
  co_await add_members(client, &kafka::ShareGroupDescribeRequest::group_ids, "share", groups);
  co_return groups;
}

// Of the two kinds whose coordinator assigns the partitions. False: the group is not of this kind.
template <class Request>
Task<bool> describe_as(Client& client, std::string_view type, Group& group) {
  Request request;
  request.group_ids.push_back(group.name);
  const auto asking = client.call(group.coordinator, request);
  auto answer = co_await attempt(asking);
  if (!answer && answer.error().error == kafka::ErrorCode::kUnsupportedVersion) co_return false;
  const auto response = co_await std::move(answer);
  const auto& found = *co_await only_entry(response.groups);
  if (found.error_code == kafka::ErrorCode::kGroupIdNotFound ||
      found.error_code == kafka::ErrorCode::kUnsupportedVersion)
    co_return false;
  co_await check(found.error_code, "describe the group", found.error_message);
  group.type = type;
  take_members(found, group);
  co_return true;
}

Task<> describe_classic(Client& client, Group& group) {
  kafka::DescribeGroupsRequest request;
  request.groups.push_back(group.name);
  const auto response = co_await client.call(group.coordinator, request);
  const auto& found = *co_await only_entry(response.groups);
  co_await check(found.error_code, "describe the group", found.error_message);
  // Versions before 6 say so that there is no such group.
  if (found.group_state == "Dead") co_await check(kafka::ErrorCode::kGroupIdNotFound, "describe the group");
  group.type = "classic";
  take_members(found, group);
}

Task<Group> describe_once(Client& client, const std::string& name) {
  Group group{name, "", ""};
  group.coordinator = co_await client.coordinator_of(name);
  bool is_known = co_await describe_as<kafka::ConsumerGroupDescribeRequest>(client, "consumer", group);
  if (!is_known) is_known = co_await describe_as<kafka::ShareGroupDescribeRequest>(client, "share", group);
  if (!is_known) co_await describe_classic(client, group);
  co_return group;
}

}  // namespace

Task<std::vector<Group>> list_groups(Client& client, const std::string& filter, bool with_offsets) {
  auto step = [&]() -> Task<std::vector<Group>> {
    const auto brokers = co_await client.running_brokers();
    std::vector<Task<std::vector<Group>>> asked;
    for (const std::int32_t node : brokers) asked.push_back(groups_at(client, node, filter, with_offsets));
    std::vector<Group> all;
    for (const auto& one : asked) {
      auto groups = co_await one;
      std::ranges::move(groups, std::back_inserter(all));
    }
    // Two brokers list a group whose coordinator is moving.
    std::ranges::sort(all, {}, &Group::name);
    all.erase(std::ranges::unique(all, {}, &Group::name).begin(), all.end());
    co_return all;
  };
  co_return co_await client.insist(step);
}

Task<Group> describe_group(Client& client, const std::string& name) {
  auto step = [&] { return describe_once(client, name); };
  Group group = co_await client.insist(step);
  group.offsets = co_await offsets_of_group(client, name, group.is_share());
  co_return group;
}

Task<> move_offsets(Client& client, const std::string& group, bool is_share, const GroupOffsets& offsets) {
  const Member outsider;
  const Task<> moving =
      is_share ? set_share_offsets(client, group, offsets) : commit(client, group, outsider, offsets);
  co_await moving;
}

Task<> delete_group(Client& client, const std::string& name) {
  kafka::DeleteGroupsRequest request;
  request.groups_names.push_back(name);
  bool may_be_done = false;  // by a try whose coordinator died, or lost its lead, before it could say so
  auto step = [&]() -> Task<> {
    const std::int32_t coordinator = co_await client.coordinator_of(name);
    const bool is_repeat = std::exchange(may_be_done, true);
    const auto response = co_await client.call(coordinator, request);
    const auto& result = *co_await only_entry(response.results);
    if (result.error_code == kafka::ErrorCode::kGroupIdNotFound && is_repeat) co_return;
    may_be_done = is_repeat || result.error_code == kafka::ErrorCode::kNotCoordinator;
    const std::string action = fmt::format("delete the group '{}'", name);
    if (result.error_code == kafka::ErrorCode::kNonEmptyGroup) {
      const std::optional<std::string> reason =
          "it has members, or workers that take its messages or hold their locks; stop them first";
      co_await check(result.error_code, action, reason);
    }
    if (result.error_code == kafka::ErrorCode::kGroupSubscribedToTopic &&
        name.starts_with(kafka::kRedriveGroupPrefix)) {
      const std::optional<std::string> reason = fmt::format(
          "it remembers which dead letters of '{1}' are done, so it stays as long as that topic; to bring all letters "
          "back, run `kontiki group reset-offsets {0} -t {1} --to-earliest`",
          name, name.substr(kafka::kRedriveGroupPrefix.size()));
      co_await check(result.error_code, action, reason);
    }
    co_await client.check_needing(result.error_code, action, Need(AclOperation::kDelete, "", name));
  };
  co_await client.insist(step);
}

}  // namespace kontiki::kafka_client
