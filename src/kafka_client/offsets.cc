#include "kafka_client/offsets.h"

#include "kafka/messages/alter_share_group_offsets.h"
#include "kafka/messages/delete_records.h"
#include "kafka/messages/describe_log_dirs.h"
#include "kafka/messages/describe_share_group_offsets.h"
#include "kafka/messages/list_offsets.h"
#include "kafka/messages/offset_commit.h"
#include "kafka/messages/offset_fetch.h"

#include <fmt/format.h>

#include <utility>

namespace kontiki::kafka_client {
namespace {

using kafka::ErrorCode;
using GapsByPartition = std::map<TopicPartition, OffsetGaps>;

// Adds the offsets that the leader gives, and fails if it refuses any. `gaps` may be null.
Task<> list_offsets(Client& client, std::int32_t leader, const std::vector<TopicPartition>& partitions,
                    std::int64_t time_ms, Isolation isolation, Offsets& into, GapsByPartition* gaps) {
  kafka::ListOffsetsRequest request;
  request.isolation_level = static_cast<std::int8_t>(isolation);
  for (const TopicPartition& one : partitions)
    entry_for(request.topics, &kafka::ListOffsetsRequest::Topic::name, one.topic)
        .partitions.push_back(
            {.partition_index = one.partition, .timestamp = time_ms, .include_gaps = gaps != nullptr});
  const auto response = co_await client.call(leader, request);
  Outcome<> outcome;
  for (const auto& topic : response.topics)
    for (const auto& one : topic.partitions) {
      if (gaps != nullptr && !one.gaps.empty()) (*gaps)[{topic.name, one.partition_index}] = gaps_in(one);
      if (one.error_code == ErrorCode::kNone)
        into[{topic.name, one.partition_index}] = one.offset;
      else if (outcome)
        outcome = client.check_needing(one.error_code,
                                       fmt::format("find the offsets of the topic '{}'", topic.name),
                                       Need(AclOperation::kDescribe, topic.name));
    }
  co_await std::move(outcome);
}

// The answer has no room for a reason.
Outcome<> check_deletion(const Client& client, const std::string& topic, kafka::ErrorCode error,
                         std::string_view action) {
  if (error == kafka::ErrorCode::kRequestTimedOut)
    return check(error, action,
                 "it is incomplete, and may be waiting for dead letters or results of these messages");
  if (error != kafka::ErrorCode::kPolicyViolation)
    return client.check_needing(error, action, Need(AclOperation::kDelete, topic));
  return check(error, action, "it is a mirror's copy, or its cleanup.policy does not include \"delete\"");
}

Task<> delete_records_once(Client& client, const Offsets& ends, std::string_view action) {
  constexpr Wait kDeleting(10'000);
  std::map<std::int32_t, kafka::DeleteRecordsRequest> by_leader;
  for (const auto& end : ends) {
    const std::int32_t leader = co_await client.leader_of(end.first);
    entry_for(by_leader[leader].topics, &kafka::DeleteRecordsRequest::Topic::name, end.first.topic)
        .partitions.push_back({end.first.partition, end.second});
  }
  for (auto& one : by_leader) {
    one.second.timeout_ms = kDeleting.ms;
    const auto response = co_await client.call(one.first, one.second, kDeleting);
    const auto* first = co_await only_entry(response.topics);
    for (const auto& partition : first->partitions)
      co_await check_deletion(client, first->name, partition.error_code, action);
  }
}

using OffsetsByGroup = std::map<std::string, Outcome<GroupOffsets>>;

// An error of one partition fails its group. `read` adds a partition's answer to the offsets.
OffsetsByGroup offsets_by_group(const Client& client, const auto& groups, const auto& read) {
  OffsetsByGroup all;
  for (const auto& group : groups) {
    GroupOffsets offsets;
    ErrorCode error = group.error_code;
    std::string_view refused_topic;
    for (const auto& topic : group.topics)
      for (const auto& one : topic.partitions) {
        if (one.error_code != ErrorCode::kNone) error = one.error_code;
        if constexpr (requires { topic.name; })
          if (one.error_code != ErrorCode::kNone) refused_topic = topic.name;
        read(topic, one, offsets);
      }
    all[group.group_id] = std::move(offsets);
    if (const auto checked =
            client.check_needing(error, "read the offsets of the group",
                                 Need(AclOperation::kDescribe, refused_topic, group.group_id));
        !checked)
      all[group.group_id] = unexpected(checked.error());
  }
  return all;
}

Task<OffsetsByGroup> fetch_committed(Client& client, std::int32_t coordinator,
                                     const std::vector<std::string>& groups) {
  kafka::OffsetFetchRequest request;
  for (const std::string& group : groups) request.groups.push_back({group, {}, -1, std::nullopt});
  // Kafka before 3.0 takes only one group.
  request.group_id = groups.front();
  request.topics.reset();
  auto response = co_await client.call(coordinator, request);
  if (response.groups.empty())
    response.groups.push_back({groups.front(), response.topics, response.error_code});
  const auto read = [](const auto& topic, const auto& one, GroupOffsets& into) {
    if (one.committed_offset >= 0)
      into[{topic.name, one.partition_index}] = {one.committed_offset, one.metadata.value_or("")};
  };
  co_return offsets_by_group(client, response.groups, read);
}

Task<OffsetsByGroup> fetch_share_starts(Client& client, std::int32_t coordinator,
                                        const std::vector<std::string>& groups) {
  kafka::DescribeShareGroupOffsetsRequest request;
  for (const std::string& group : groups) request.groups.push_back({group, std::nullopt});
  const auto response = co_await client.call(coordinator, request);
  const auto read = [](const auto& topic, const auto& one, GroupOffsets& into) {
    if (one.start_offset >= 0)
      into[{topic.topic_name, one.partition_index}] = {one.start_offset, "", one.lag};
  };
  co_return offsets_by_group(client, response.groups, read);
}

Task<OffsetsByGroup> fetch_offsets(Client& client, std::int32_t coordinator,
                                   const std::vector<std::string>& groups, bool are_share_groups) {
  return (are_share_groups ? fetch_share_starts : fetch_committed)(client, coordinator, groups);
}

Task<> ask_leaders_for_offsets(Client& client, const std::vector<TopicPartition>& partitions,
                               std::int64_t time_ms, Isolation isolation, Offsets& into,
                               GapsByPartition* gaps) {
  std::vector<TopicPartition> missing;
  for (const TopicPartition& one : partitions)
    if (!into.contains(one)) missing.push_back(one);
  const auto led = co_await client.by_leader(missing);
  std::vector<Task<>> asked;
  for (const auto& [leader, its] : led)
    asked.push_back(list_offsets(client, leader, its, time_ms, isolation, into, gaps));
  Outcome<> outcome;
  for (const Task<>& one : asked) {
    auto answered = co_await attempt(one);
    if (outcome) outcome = std::move(answered);
  }
  co_await std::move(outcome);
  co_await client.check_not_stranded(missing);
  for (const TopicPartition& one : missing) {
    if (into.contains(one)) continue;
    co_await client.leader_of(one);
    co_await check(ErrorCode::kLeaderNotAvailable, "find the offsets of a partition");
  }
}

Task<Offsets> find_known_offsets(Client& client, const std::vector<TopicPartition>& partitions,
                                 std::int64_t time_ms, Isolation isolation, GapsByPartition* gaps) {
  constexpr int kLeadersAskedMax = 3;
  Offsets found;
  std::map<std::int32_t, std::vector<TopicPartition>> failed_with;
  // It asks again only if a leader has changed meanwhile.
  for (int tries = 0; tries < kLeadersAskedMax; ++tries) {
    const auto finding = client.by_leader(partitions);
    auto led = co_await attempt(finding);
    if (!led || *led == failed_with) break;
    failed_with = std::move(*led);
    const Task<> asked = ask_leaders_for_offsets(client, partitions, time_ms, isolation, found, gaps);
    const Outcome<> outcome = co_await attempt(asked);
    if (outcome) co_return found;
    client.forget_topics();
  }
  client.forget_topics();
  co_return found;
}

}  // namespace

Task<> complete_offsets(Client& client, const std::vector<TopicPartition>& partitions, std::int64_t time_ms,
                        Isolation isolation, Offsets& into) {
  return ask_leaders_for_offsets(client, partitions, time_ms, isolation, into, nullptr);
}

Task<Offsets> offsets_at(Client& client, const std::vector<TopicPartition>& partitions, std::int64_t time_ms,
                         Isolation isolation) {
  // The ends come first, so that no record is missed that arrives between the two questions.
  Offsets ends;
  if (time_ms >= 0) ends = co_await offsets_at(client, partitions, kEnd, isolation);
  Offsets found;
  auto step = [&] { return complete_offsets(client, partitions, time_ms, isolation, found); };
  co_await client.insist(step);
  for (auto& [partition, offset] : found)
    if (offset < 0) offset = ends[partition];
  co_return found;
}

Task<Offsets> known_offsets_at(Client& client, const std::vector<TopicPartition>& partitions,
                               std::int64_t time_ms, Isolation isolation) {
  return find_known_offsets(client, partitions, time_ms, isolation, nullptr);
}

Task<LogEnds> known_ends(Client& client, const std::vector<TopicPartition>& partitions, Isolation isolation) {
  LogEnds ends;
  ends.offsets = co_await find_known_offsets(client, partitions, kEnd, isolation, &ends.gaps);
  co_return ends;
}

Task<LogEnds> ends_with_gaps(Client& client, const std::vector<TopicPartition>& partitions) {
  LogEnds ends;
  auto step = [&] {
    return ask_leaders_for_offsets(client, partitions, kEnd, Isolation::kCommitted, ends.offsets, &ends.gaps);
  };
  co_await client.insist(step);
  co_return ends;
}

OffsetGaps gaps_in(const kafka::ListOffsetsResponse::Partition& answer) {
  OffsetGaps gaps;
  for (const auto& one : answer.gaps)
    if (const OffsetGap gap{Offset(one.from), Offset(one.to)}; gap.is_valid()) gaps.add(gap);
  return gaps;
}

const OffsetGaps& LogEnds::gaps_of(const TopicPartition& partition) const {
  static const OffsetGaps kNoGaps;
  const auto found = gaps.find(partition);
  return found == gaps.end() ? kNoGaps : found->second;
}

std::int64_t LogEnds::messages_from(const TopicPartition& partition, std::int64_t from) const {
  const std::int64_t end = offset_in(offsets, partition);
  return from < 0 || end < 0 ? -1 : gaps_of(partition).messages_in(Offset(from), Offset(end));
}

Task<> delete_records(Client& client, const Offsets& ends, std::string_view action) {
  auto step = [&] { return delete_records_once(client, ends, action); };
  co_await client.insist(step);
}

Task<Offsets> sizes_on(Client& client, std::int32_t node, std::vector<TopicPartition> partitions) {
  kafka::DescribeLogDirsRequest request;
  for (const TopicPartition& one : partitions)
    entry_for(*request.topics, &kafka::DescribeLogDirsRequest::Topic::topic, one.topic)
        .partitions.push_back(one.partition);
  const auto asked = client.call(node, request);
  const auto response = co_await attempt(asked);
  Offsets sizes;
  if (!response) co_return sizes;
  for (const auto& folder : response->results)
    for (const auto& topic : folder.topics)
      for (const auto& one : topic.partitions) sizes[{topic.name, one.partition_index}] = one.partition_size;
  co_return sizes;
}

Task<std::map<std::string, GroupOffsets>> offsets_of_groups(Client& client, std::int32_t coordinator,
                                                            const std::vector<std::string>& groups,
                                                            bool are_share_groups) {
  std::map<std::string, GroupOffsets> all;
  if (groups.empty()) co_return all;
  auto found = co_await fetch_offsets(client, coordinator, groups, are_share_groups);
  for (auto& [group, offsets] : found)
    if (offsets) all[group] = std::move(*offsets);
  co_return all;
}

Task<GroupOffsets> offsets_of_group(Client& client, const std::string& group, bool is_share_group) {
  const std::vector<std::string> groups{group};
  auto step = [&]() -> Task<GroupOffsets> {
    const std::int32_t coordinator = co_await client.coordinator_of(group);
    auto found = co_await fetch_offsets(client, coordinator, groups, is_share_group);
    co_return co_await std::move(found[group]);
  };
  co_return co_await client.insist(step);
}

Task<> commit(Client& client, const std::string& group, const Member& member, const GroupOffsets& offsets) {
  if (offsets.empty()) co_return;
  kafka::OffsetCommitRequest request;
  request.group_id = group;
  for (const auto& [one, committed] : offsets)
    entry_for(request.topics, &kafka::OffsetCommitRequest::Topic::name, one.topic)
        .partitions.push_back({.partition_index = one.partition,
                               .committed_offset = committed.offset,
                               .committed_metadata = committed.metadata});
  auto step = [&]() -> Task<> {
    const std::int32_t coordinator = co_await client.coordinator_of(group);
    request.member_id = member.id;
    request.is_copied = member.is_mirror;
    request.generation_id_or_member_epoch = member.epoch;
    const auto response = co_await client.call(coordinator, request);
    for (const auto& topic : response.topics)
      for (const auto& one : topic.partitions) {
        if (one.error_code == ErrorCode::kUnknownTopicOrPartition)
          co_await refuse(Code::kNoTopic, fmt::format("Partition {} of the topic '{}' does not exist.",
                                                      one.partition_index, topic.name));
        // A heartbeat has raised the epoch meanwhile, and the next try sends the new one.
        const bool is_stale = one.error_code == ErrorCode::kStaleMemberEpoch;
        const ErrorCode error = is_stale ? ErrorCode::kCoordinatorLoadInProgress : one.error_code;
        co_await client.check_needing(error, fmt::format("commit an offset of the topic '{}'", topic.name),
                                      Need(AclOperation::kRead, topic.name, group));
      }
  };
  co_await client.insist(step);
}

Task<> set_share_offsets(Client& client, const std::string& group, const GroupOffsets& offsets) {
  kafka::AlterShareGroupOffsetsRequest request;
  request.group_id = group;
  for (const auto& [one, start] : offsets)
    entry_for(request.topics, &kafka::AlterShareGroupOffsetsRequest::Topic::topic_name, one.topic)
        .partitions.push_back({one.partition, start.offset});
  const std::string action = fmt::format("use '{}' as a share group", group);
  auto step = [&]() -> Task<> {
    const std::int32_t coordinator = co_await client.coordinator_of(group);
    const auto response = co_await client.call(coordinator, request);
    co_await check(response.error_code, action, response.error_message);
    for (const auto& topic : response.responses)
      for (const auto& one : topic.partitions) co_await check(one.error_code, action, one.error_message);
  };
  co_await client.insist(step);
}

}  // namespace kontiki::kafka_client
