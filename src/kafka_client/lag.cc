#include "kafka_client/lag.h"

#include "kafka/messages/fetch.h"
#include "model/time_headers.h"
#include "records/fetched_records.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace kontiki::kafka_client {
namespace {

std::int64_t age_ms_of(const records::RecordView& record, std::int64_t now_ms) {
  std::optional<Bytes> delivery_time;
  for (const auto& [name, value] : record.headers)
    if (name == kDeliveryTimeHeader) delivery_time = value.transform(as_bytes);
  return unread_age_ms(record.timestamp_ms, delivery_time, now_ms);
}

// Sets first_unread and age_ms from the first record that is not aborted.
Task<> find_first_unread(Client& client, GroupPosition& position) {
  constexpr std::int32_t kFirstBatchBytes = 4096;  // a broker always sends at least one batch
  const TopicPartition from{position.topic, position.partition};
  std::int64_t next = std::max(position.committed, position.earliest);
  // Only a reader of committed records is told of aborted ones, but it cannot pass an open transaction.
  for (bool reads_committed = true; next < position.end;) {
    kafka::FetchRequest request;
    request.max_wait_ms = reads_committed ? 0 : 1000;
    request.min_bytes = 1;
    request.isolation_level = reads_committed ? 1 : 0;
    entry_for(request.topics, &kafka::FetchRequest::Topic::topic, from.topic)
        .partitions.push_back(
            {.partition = from.partition, .fetch_offset = next, .partition_max_bytes = kFirstBatchBytes});
    const auto response = co_await client.call_leader(from, request, Wait(request.max_wait_ms));
    const auto* of_topic = co_await only_entry(response.responses);
    const auto& answer = *co_await only_entry(of_topic->partitions);
    co_await client.check_needing(answer.error_code, "read the first unread message",
                                  Need(AclOperation::kRead, from.topic));
    records::Selection first{[&](std::int64_t offset) { return offset >= next && offset < position.end; }, 1};
    if (answer.aborted_transactions)
      for (const auto& one : *answer.aborted_transactions)
        first.aborted.push_back({one.producer_id, one.first_offset});
    const auto fetched = records::unpack(from.topic, from.partition,
                                         answer.records ? answer.records->whole() : Slice(), first);
    if (!fetched) co_return;
    if (!fetched->records.empty()) {
      position.first_unread = fetched->records.front().offset;
      position.age_ms = age_ms_of(fetched->records.front(), client.loop().clock.wall_ms());
      co_return;
    }
    if (fetched->next_offset <= next && !std::exchange(reads_committed, false)) co_return;
    next = std::max(next, fetched->next_offset);
  }
  position.first_unread = position.end;
  position.age_ms = 0;
}

}  // namespace

std::vector<GroupPosition> positions_of(const Group& group) {
  std::map<TopicPartition, GroupPosition> all;
  for (const auto& [at, committed] : group.offsets) {
    GroupPosition& position = all[at];
    position.committed = committed.offset;
    position.metadata = committed.metadata;
    position.unfinished = committed.lag;
  }
  for (const Group::Member& member : group.members)
    for (const TopicPartition& at : member.partitions) all[at].member = group.is_share() ? "" : member.id;
  std::vector<GroupPosition> sorted;
  for (auto& [at, position] : all) {
    position.topic = at.topic;
    position.partition = at.partition;
    sorted.push_back(std::move(position));
  }
  return sorted;
}

Task<std::vector<GroupPosition>> look_up_positions(Client& client, const Group& group) {
  std::set<std::string> names;
  for (const GroupPosition& one : positions_of(group)) names.insert(one.topic);
  Group whole = group;
  std::set<std::string> hidden;
  for (const std::string& name : names) {
    const Task<TopicRef> asking = client.topic(name);
    const Outcome<TopicRef> topic = co_await attempt(asking);
    if (!topic && is_unanswered(topic.error())) co_await unexpected(topic.error());
    if (!topic) hidden.insert(name);
    if (topic)
      for (const TopicPartition& one : partitions_of(**topic)) whole.offsets.try_emplace(one);
  }
  std::vector<GroupPosition> positions = positions_of(whole);
  std::vector<TopicPartition> partitions;
  for (const GroupPosition& one : positions) partitions.push_back({one.topic, one.partition});
  const Offsets begins = co_await known_offsets_at(client, partitions, kBeginning, Isolation::kUncommitted);
  const LogEnds ends = co_await known_ends(client, partitions, Isolation::kUncommitted);
  for (GroupPosition& position : positions) {
    position.has_topic = !hidden.contains(position.topic);
    position.earliest = offset_in(begins, {position.topic, position.partition});
    position.end = offset_in(ends.offsets, {position.topic, position.partition});
    position.gaps = ends.gaps_of({position.topic, position.partition});
    if (position.lag() == 0) position.age_ms = 0;
    if (position.lag() <= 0 || position.end < 0) continue;
    // A user who may not read the topic gets the lag in offsets, without an age.
    const Task<> finding = find_first_unread(client, position);
    [[maybe_unused]] const Outcome<> found = co_await attempt(finding);
  }
  co_return positions;
}

std::optional<std::int64_t> total_lag(const std::vector<GroupPosition>& positions) {
  LagSum total;
  for (const GroupPosition& position : positions) total.add(position.lag(), position.age_ms);
  return total.messages() < 0 ? std::nullopt : std::optional(total.messages());
}

}  // namespace kontiki::kafka_client
